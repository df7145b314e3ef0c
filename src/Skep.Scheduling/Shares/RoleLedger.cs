using Skep.Specs;
using Skep.V1;

namespace Skep.Scheduling;

/// <summary>Tracks the usage and remaining capacity of each share (a role, in Mesos's API). Pure; not thread-safe.</summary>
public sealed class RoleLedger
{
    private Dictionary<string, RoleSetting> _settings = new(StringComparer.Ordinal);
    private Dictionary<string, string> _roleOfService = new(StringComparer.Ordinal);
    private Dictionary<string, Quantities> _usedByService = new(StringComparer.Ordinal);
    private Dictionary<string, Quantities> _usedWithin = new(StringComparer.Ordinal);
    private Dictionary<string, Quantities> _usedDirectly = new(StringComparer.Ordinal);
    private RoleSetting[] _keeping = [];
    private bool _hasBounds;

    /// <summary>CPU and memory of the nodes that accept tasks.</summary>
    public Quantities Total { get; internal set; }

    /// <summary>The unreserved part of <see cref="Total"/>.</summary>
    public Quantities Free { get; internal set; }

    /// <summary>The shares that hold resources.</summary>
    public IEnumerable<string> Holders => _usedWithin.Keys;

    /// <summary>Sets a share's weight and limits; null restores the defaults.</summary>
    public void Set(string role, RoleSetting? setting)
    {
        // Copies share the old dictionary.
        _settings = new(_settings, StringComparer.Ordinal);
        _settings.Remove(role);
        if (setting is not null)
        {
            _settings[role] = setting;
        }
        _keeping = [.. _settings.Values.Where(static s => s.KeepNanoCpus > 0 || s.KeepMemoryBytes > 0)];
        _hasBounds = _keeping.Length > 0 || _settings.Values.Any(static s => s.LimitNanoCpus is not null || s.LimitMemoryBytes is not null);
    }

    /// <summary>Moves a service and its tasks' resources to a share.</summary>
    /// <returns>Whether its share changed.</returns>
    public bool SetRoleOf(string serviceId, string role)
    {
        string before = RoleOf(serviceId);
        if (before == role)
        {
            return false;
        }
        Quantities used = UsedByService(serviceId);
        Add(before, default(Quantities) - used);
        Add(role, used);
        _roleOfService[serviceId] = role;
        if (role == RolePaths.None)
        {
            _roleOfService.Remove(serviceId);
        }
        return true;
    }

    /// <summary>The share of a service.</summary>
    public string RoleOf(string serviceId) => _roleOfService.GetValueOrDefault(serviceId, RolePaths.None);

    /// <summary>A share's weight among its siblings.</summary>
    public double WeightOf(string role) => _settings.GetValueOrDefault(role)?.Weight ?? 1;

    /// <summary>Whether a share or one of its ancestors has preemption turned on.</summary>
    public bool Preempts(string role) =>
        _settings.GetValueOrDefault(role)?.Preempts == true || (RolePaths.ParentOf(role) is { } parent && Preempts(parent));

    /// <summary>Whether some of these resources would count toward the unmet part of a share's guarantee.</summary>
    public bool IsOwed(string role, Quantities amounts) =>
        Array.Find(_keeping, s => RolePaths.IsWithin(role, s.Name)) is { } kept && Unmet(kept).Min(amounts) != default;

    /// <summary>The usage of a share, including its descendants.</summary>
    public Quantities UsedBy(string role) => _usedWithin.GetValueOrDefault(role);

    /// <summary>The usage of a share, excluding its descendants.</summary>
    public Quantities UsedDirectlyBy(string role) => _usedDirectly.GetValueOrDefault(role);

    /// <summary>What the tasks of a service hold.</summary>
    public Quantities UsedByService(string serviceId) => _usedByService.GetValueOrDefault(serviceId);

    /// <summary>Charges resources to a share; negative amounts release them.</summary>
    public void Add(string role, Quantities amounts)
    {
        if (amounts == default)
        {
            return;
        }
        Add(_usedDirectly, role, amounts);
        for (string? at = role; at is not null; at = RolePaths.ParentOf(at))
        {
            Add(_usedWithin, at, amounts);
        }
    }

    /// <summary>In a copy: charges free resources of the cluster to a share.</summary>
    public void Take(string role, Quantities amounts)
    {
        Add(role, amounts);
        Free -= amounts;
    }

    /// <summary>A copy for trials. It has the same shares and services, but no per-service usage.</summary>
    public RoleLedger Copy()
    {
        var copy = (RoleLedger)MemberwiseClone();
        (copy._usedWithin, copy._usedDirectly) = (new(_usedWithin, StringComparer.Ordinal), new(_usedDirectly, StringComparer.Ordinal));
        (copy._roleOfService, copy._usedByService) = (new(_roleOfService, StringComparer.Ordinal), []);
        return copy;
    }

    /// <summary>A share's remaining capacity: within its own and its ancestors' limits, excluding what is kept for others.</summary>
    public Quantities CapacityFor(string role) => CapacityFor(role, freed: default);

    /// <summary>The same, once more of the cluster is free.</summary>
    public Quantities CapacityFor(string role, Quantities freed)
    {
        if (!_hasBounds)
        {
            return Quantities.Unlimited;
        }
        Quantities capacity = CapacityExcludingKept(role, Free + freed);
        for (string? at = role; at is not null; at = RolePaths.ParentOf(at))
        {
            capacity = _settings.TryGetValue(at, out RoleSetting? setting) ? capacity.Min(CapacityWithin(setting)) : capacity;
        }
        return capacity;
    }

    /// <summary>The unused part of what is kept for a share. If only CPU or only memory is kept, the other is unlimited.</summary>
    public Quantities StillKept(string role) => Array.Find(_keeping, s => RolePaths.IsWithin(role, s.Name)) is { } kept
        ? Quantities.Unlimited with
        {
            NanoCpus = kept.KeepNanoCpus > 0 ? Unmet(kept).NanoCpus : long.MaxValue,
            MemoryBytes = kept.KeepMemoryBytes > 0 ? Unmet(kept).MemoryBytes : long.MaxValue,
        }
        : default;

    /// <summary>Why a share cannot get these resources; null if it can.</summary>
    public RoleShortage? Shortage(string role, Quantities requested)
    {
        if (CapacityFor(role).Contains(requested))
        {
            return null;
        }
        for (string? at = role; at is not null; at = RolePaths.ParentOf(at))
        {
            if (_settings.TryGetValue(at, out RoleSetting? setting) && CapacityWithin(setting) is var capacity
                && !capacity.Contains(requested))
            {
                return RoleShortage.OfLimit(setting, UsedBy(at), requested, ofCpu: requested.NanoCpus > capacity.NanoCpus);
            }
        }
        bool ofCpu = requested.NanoCpus > CapacityExcludingKept(role, Free).NanoCpus;
        RoleSetting keeper = _keeping.Where(s => !RolePaths.IsWithin(role, s.Name))
            .MaxBy(s => ofCpu ? Unmet(s).NanoCpus : Unmet(s).MemoryBytes)!;
        return RoleShortage.OfKept(keeper, Free, ofCpu);
    }

    /// <summary>Charges resources to a service, and so to its share.</summary>
    internal void AddToService(string serviceId, Quantities amounts)
    {
        Add(_usedByService, serviceId, amounts);
        Add(RoleOf(serviceId), amounts);
    }

    private static void Add(Dictionary<string, Quantities> sums, string key, Quantities amounts)
    {
        if ((sums[key] = sums.GetValueOrDefault(key) + amounts) == default)
        {
            sums.Remove(key);
        }
    }

    private Quantities Unmet(RoleSetting kept) =>
        (new Quantities(kept.KeepNanoCpus, kept.KeepMemoryBytes) - UsedBy(kept.Name)).NotBelowZero();

    private Quantities CapacityWithin(RoleSetting limits) => (Quantities.Unlimited with
    {
        NanoCpus = limits.LimitNanoCpus - UsedBy(limits.Name).NanoCpus ?? long.MaxValue,
        MemoryBytes = limits.LimitMemoryBytes - UsedBy(limits.Name).MemoryBytes ?? long.MaxValue,
    }).NotBelowZero();

    // A share can always use what is kept for it, even if more is kept than the cluster has.
    private Quantities CapacityExcludingKept(string role, Quantities free)
    {
        Quantities others = default, own = default;
        foreach (RoleSetting kept in _keeping)
        {
            (own, others) = RolePaths.IsWithin(role, kept.Name) ? (Unmet(kept), others) : (own, others + Unmet(kept));
        }
        return Quantities.Unlimited with
        {
            NanoCpus = others.NanoCpus > 0 ? Math.Max(own.NanoCpus, free.NanoCpus - others.NanoCpus) : long.MaxValue,
            MemoryBytes = others.MemoryBytes > 0 ? Math.Max(own.MemoryBytes, free.MemoryBytes - others.MemoryBytes) : long.MaxValue,
        };
    }
}
