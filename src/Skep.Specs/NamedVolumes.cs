using Docker.Swarmkit.V1;
using Skep.Specs.Templates;

namespace Skep.Specs;

/// <summary>Reads from a spec which mounts are named volumes with data on the node's own disk.</summary>
public static class NamedVolumes
{
    /// <summary>How many volumes a node reports at most.</summary>
    public const int MaxReported = 2_000;

    // A name with the slot's number in it stands for one volume per replica.
    private const int MaxSlots = 100;

    // An engine stores a volume in a directory of its name.
    private const int MaxNameLength = 255;

    /// <summary>Whether the service runs at most one task at a time, apart from updates.</summary>
    public static bool HasOneTask(ServiceSpec spec) => spec.ModeCase switch
    {
        ServiceSpec.ModeOneofCase.Global or ServiceSpec.ModeOneofCase.GlobalJob => false,
        ServiceSpec.ModeOneofCase.ReplicatedJob => spec.ReplicatedJob is { MaxConcurrent: 1 } or { TotalCompletions: <= 1 },
        _ => spec.Replicated is null or { Replicas: <= 1 },
    };

    /// <summary>Whether a mount is a named volume of the local driver that is neither a network file system nor in memory.</summary>
    public static bool IsLocal(Mount mount) => mount is { Type: Mount.Types.Type.Volume, Source.Length: > 0 }
        && (mount.VolumeOptions?.DriverConfig is not { } driver || IsLocal(driver.Name, driver.Options.GetValueOrDefault("type")));

    /// <summary>Whether a volume with this driver, and this value of the option <c>type</c>, has its data on the node's disk.</summary>
    public static bool IsLocal(string driver, string? type) =>
        driver is "" or "local" && type is not ("nfs" or "nfs4" or "cifs" or "smb3" or "ceph" or "glusterfs" or "tmpfs");

    /// <summary>The named local volumes that a task mounts.</summary>
    public static List<string> MountedBy(SwarmTask task) =>
    [
        .. (task.Spec?.Container?.Mounts ?? []).Where(IsLocal).Select(mount => NameInSlot(mount, task, task.Slot)).OfType<string>()
            .Distinct(),
    ];

    /// <summary>The named local volumes that a task mounts writable, with their paths in it.</summary>
    public static IEnumerable<(string Volume, string Target)> WrittenBy(SwarmTask task) =>
        from mount in task.Spec?.Container?.Mounts ?? []
        where IsLocal(mount) && !mount.Readonly
        let volume = NameInSlot(mount, task, task.Slot)
        where volume is not null
        select (volume, mount.Target);

    /// <summary>The named local volumes that the tasks of a spec would mount writable; none if it has no replicas.</summary>
    public static IEnumerable<(string Volume, string Target)> WrittenBy(ServiceSpec? spec)
    {
        if (spec is null or { Replicated.Replicas: 0 })
        {
            return [];
        }
        return SlotsWithOwnVolumes(spec)
            .SelectMany(slot => WrittenBy(new SwarmTask { ServiceAnnotations = spec.Annotations, Spec = spec.Task, Slot = slot }))
            .Distinct();
    }

    /// <summary>The first slot of a spec, and the further ones if the names of their volumes may differ.</summary>
    public static IEnumerable<ulong> SlotsWithOwnVolumes(ServiceSpec spec)
    {
        bool hasTemplates = (spec.Task?.Container?.Mounts ?? []).Any(static m => m.Source.Contains("{{", StringComparison.Ordinal));
        ulong count = Math.Clamp(hasTemplates ? spec.Replicated?.Replicas ?? 1 : 1, 1, MaxSlots);
        return Enumerable.Range(1, (int)count).Select(static slot => (ulong)slot);
    }

    /// <summary>
    /// The name of a mount's volume in a slot of the task's service. Null if an engine would refuse the name, or if it depends on the node
    /// or on the task's id, so that the next task does not look for the same data.
    /// </summary>
    public static string? NameInSlot(Mount mount, SwarmTask task, ulong slot)
    {
        if (!mount.Source.Contains("{{", StringComparison.Ordinal))
        {
            return IsValid(mount.Source) ? mount.Source : null;
        }
        try
        {
            string name = Expand('a');
            return IsValid(name) && name == Expand('b') ? name : null;
        }
        catch (TemplateException)
        {
            // The agent rejects the task with this error, so it never has a volume.
            return null;
        }

        // Templates may take a part of an id or of a host name, so the probe is as long as the longest of these.
        string Expand(char letter)
        {
            string probe = new(letter, 64);
            return Template.Expand(mount.Source, new(
                new() { Id = probe, NodeId = probe, Slot = slot, ServiceId = task.ServiceId, ServiceAnnotations = task.ServiceAnnotations },
                new() { Hostname = probe, Platform = new() { Architecture = probe, Os = probe } }));
        }
    }

    /// <summary>Whether a mount names another volume in the task's slot than in the slot beside it.</summary>
    public static bool IsPerSlot(Mount mount, SwarmTask task) =>
        NameInSlot(mount, task, task.Slot) != NameInSlot(mount, task, task.Slot > 1 ? task.Slot - 1 : task.Slot + 1);

    /// <summary>The mounts of the local volumes of which each slot has its own.</summary>
    public static IEnumerable<Mount> PerSlotMountsOf(ServiceSpec spec) => (spec.Task?.Container?.Mounts ?? [])
        .Where(mount => IsLocal(mount) && IsPerSlot(mount, new() { ServiceAnnotations = spec.Annotations, Slot = 1 }));

    /// <summary>The names that a mount's volume can have, also in slots that the service no longer has.</summary>
    public static IEnumerable<string> NamesInAllSlots(Mount mount, Annotations? service)
    {
        int slots = mount.Source.Contains("{{", StringComparison.Ordinal) ? MaxSlots : 1;
        return Enumerable.Range(1, slots).Select(slot => NameInSlot(mount, new() { ServiceAnnotations = service }, (ulong)slot))
            .OfType<string>().Distinct();
    }

    /// <summary>Whether an engine has made a name up. Nodes report such a volume only once a task has mounted it.</summary>
    public static bool IsAnonymous(string name) => name.Length == 64 && name.All(char.IsAsciiHexDigitLower);

    /// <summary>Whether a name has the length and the characters that an engine allows.</summary>
    public static bool IsValid(string name) => name.Length is > 0 and <= MaxNameLength
        && char.IsAsciiLetterOrDigit(name[0]) && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-');
}
