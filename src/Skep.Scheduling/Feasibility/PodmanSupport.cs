using Docker.Swarmkit.V1;
using Skep.Specs.Labels;

namespace Skep.Scheduling;

/// <summary>The options for which a Podman node rejects a task. The node checks again, with the templates expanded.</summary>
internal static class PodmanSupport
{
    /// <summary>The first such option of a task; null if it has none.</summary>
    public static string? FindUnsupported(SwarmTask task)
    {
        var labels = SkepLabels.Of(task);
        return task.Spec?.Container switch
        {
            null => null,
            _ when labels[SkepLabels.Runtime] is { Length: > 0 } => "runtime",
            _ when labels.RequestedDevices is { Count: > 0 } => "device requests",
            _ when task.Spec.LogDriver?.Options.ContainsKey("path") == true => "log option path",
            var container => container.Mounts.Select(FindUnsupported).FirstOrDefault(static option => option is not null),
        };
    }

    private static string? FindUnsupported(Mount mount) => mount switch
    {
        { VolumeOptions.Subpath.Length: > 0 } => "volume subpath",
        { TmpfsOptions.Options: not ("" or "null" or "[]") } => "tmpfs options",
        { Type: Mount.Types.Type.Volume, Source: "", VolumeOptions.DriverConfig: not null } => "anonymous volume with a driver",
        _ when mount.Source.Contains(',') || mount.Target.Contains(',') => "comma in a mount's path",
        _ => null,
    };
}
