using Docker.Swarmkit.V1;
using Skep.Specs.Templates;

namespace Skep.Specs;

/// <summary>Reads from a spec which mounts are named volumes with data on the node's own disk.</summary>
public static class NamedVolumes
{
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
        && (mount.VolumeOptions?.DriverConfig is not { } driver
            || (driver.Name is "" or "local" && driver.Options.GetValueOrDefault("type") is not
                ("nfs" or "nfs4" or "cifs" or "smb3" or "ceph" or "glusterfs" or "tmpfs")));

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

    /// <summary>Whether a name has the length and the characters that an engine allows.</summary>
    public static bool IsValid(string name) => name.Length is > 0 and <= MaxNameLength
        && char.IsAsciiLetterOrDigit(name[0]) && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-');
}
