using System.Text;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Shares;

/// <summary>The settings of roles, and the reservations, in the store.</summary>
public static class StoredShares
{
    /// <summary>The most roles with settings.</summary>
    public const int MaxRoles = 1_000;

    // So that the sums over all roles cannot overflow.
    private const long MaxNanoCpus = 1_000_000_000_000_000;
    private const long MaxMemoryBytes = 1L << 52;
    private const double MinWeight = 0.001;
    private const double MaxWeight = 1_000_000;

    /// <summary>The roles whose settings are not the usual ones.</summary>
    public static StoredKind<RoleSetting> Roles { get; } = new("skep.role.v1", RoleSetting.Parser);

    /// <summary>The reservations, by keys of their own.</summary>
    public static StoredKind<StoredReservation> Reservations { get; } = new("skep.reservation.v1", StoredReservation.Parser);

    /// <summary>The settings of a role that nobody has set.</summary>
    public static RoleSetting Usual(string role) => new() { Name = role, Weight = 1 };

    /// <summary>What is wrong with settings; null if nothing is.</summary>
    /// <param name="setting">The settings.</param>
    /// <param name="roles">How many roles have settings, this one included.</param>
    public static string? Fault(RoleSetting setting, int roles) => RolePaths.Fault(setting.Name) ?? setting switch
    {
        { Weight: not (>= MinWeight and <= MaxWeight) } => $"the weight is {setting.Weight}: expected {MinWeight} to {MaxWeight}",
        { LimitNanoCpus: < 0 or > MaxNanoCpus } or { KeepNanoCpus: < 0 or > MaxNanoCpus } => "expected 0 to 1000000 CPUs",
        { LimitMemoryBytes: < 0 or > MaxMemoryBytes } or { KeepMemoryBytes: < 0 or > MaxMemoryBytes } => "expected 0 to 4 PiB of memory",
        _ when setting.KeepNanoCpus > setting.LimitNanoCpus || setting.KeepMemoryBytes > setting.LimitMemoryBytes =>
            $"the resources kept for {setting.Name} would exceed its limit",
        _ when setting.KeepNanoCpus + setting.KeepMemoryBytes > 0 && RolePaths.ParentOf(setting.Name) is not null =>
            $"resources can be kept only for a top-level share, such as {setting.Name.Split('/')[0]}",
        _ when roles > MaxRoles && !setting.Equals(Usual(setting.Name)) => $"only {MaxRoles} shares can have settings: remove one",
        _ => null,
    };

    /// <summary>A role's settings.</summary>
    public static RoleSetting Find(IStoreView view, string role) => Roles.Find(view, KeyOf(role)) ?? Usual(role);

    /// <summary>Stores a role's settings; the usual ones take no place.</summary>
    public static void Put(WriteTransaction tx, RoleSetting setting)
    {
        if (setting.Equals(Usual(setting.Name)))
        {
            Roles.Remove(tx, KeyOf(setting.Name));
        }
        else
        {
            Roles.Put(tx, KeyOf(setting.Name), setting);
        }
    }

    // Names in the store are found in any letter case, and roles are not.
    private static string KeyOf(string role) => Convert.ToHexStringLower(Encoding.UTF8.GetBytes(role));
}
