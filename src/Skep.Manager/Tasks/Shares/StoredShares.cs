using System.Text;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Shares;

/// <summary>The share settings and reservations in the store.</summary>
public static class StoredShares
{
    /// <summary>The maximum number of shares with settings.</summary>
    public const int MaxRoles = 1_000;

    // So that the sums over all shares cannot overflow.
    private const long MaxNanoCpus = 1_000_000_000_000_000;
    private const long MaxMemoryBytes = 1L << 52;
    private const double MinWeight = 0.001;
    private const double MaxWeight = 1_000_000;

    /// <summary>The shares with non-default settings.</summary>
    public static StoredKind<RoleSetting> Roles { get; } = new("skep.role.v1", RoleSetting.Parser);

    /// <summary>The reservations, by generated keys.</summary>
    public static StoredKind<StoredReservation> Reservations { get; } = new("skep.reservation.v1", StoredReservation.Parser);

    /// <summary>The default settings of a share.</summary>
    public static RoleSetting Default(string role) => new() { Name = role, Weight = 1 };

    /// <summary>Validates settings; null if they are valid.</summary>
    /// <param name="roles">How many shares have settings, this one included.</param>
    public static string? Fault(RoleSetting setting, int roles) => RolePaths.Fault(setting.Name) ?? setting switch
    {
        { Weight: not (>= MinWeight and <= MaxWeight) } => $"the weight is {setting.Weight}: expected {MinWeight} to {MaxWeight}",
        { LimitNanoCpus: < 0 or > MaxNanoCpus } or { KeepNanoCpus: < 0 or > MaxNanoCpus } => "expected 0 to 1000000 CPUs",
        { LimitMemoryBytes: < 0 or > MaxMemoryBytes } or { KeepMemoryBytes: < 0 or > MaxMemoryBytes } => "expected 0 to 4 PiB of memory",
        _ when setting.KeepNanoCpus > setting.LimitNanoCpus || setting.KeepMemoryBytes > setting.LimitMemoryBytes =>
            $"the resources guaranteed to {setting.Name} would exceed its limit",
        _ when setting.KeepNanoCpus + setting.KeepMemoryBytes > 0 && RolePaths.ParentOf(setting.Name) is not null =>
            $"resources can be guaranteed only to a top-level share, such as {setting.Name.Split('/')[0]}",
        _ when roles > MaxRoles && !setting.Equals(Default(setting.Name)) => $"only {MaxRoles} shares can have settings: remove one",
        _ => null,
    };

    /// <summary>A share's settings.</summary>
    public static RoleSetting Find(IStoreView view, string role) => Roles.Find(view, KeyOf(role)) ?? Default(role);

    /// <summary>Stores a share's settings; defaults are not stored.</summary>
    public static void Put(WriteTransaction tx, RoleSetting setting)
    {
        if (setting.Equals(Default(setting.Name)))
        {
            Roles.Remove(tx, KeyOf(setting.Name));
        }
        else
        {
            Roles.Put(tx, KeyOf(setting.Name), setting);
        }
    }

    // Names in the store are case-insensitive, but share names are not.
    private static string KeyOf(string role) => Convert.ToHexStringLower(Encoding.UTF8.GetBytes(role));
}
