using Docker.Swarmkit.V1;
using Skep.Specs.Labels;

namespace Skep.Specs;

/// <summary>The bind mounts in which a task may keep data. Only its node knows whether one is a local directory. Pure.</summary>
public static class HostBinds
{
    /// <summary>How many of a task's binds are checked.</summary>
    public const int MaxPerTask = 32;

    private static readonly string[] SystemDirectories =
    [
        "/boot/", "/dev/", "/etc/", "/lib/", "/proc/", "/run/", "/sys/", "/tmp/",
        "/var/lib/docker/", "/var/lock/", "/var/log/", "/var/run/", "/var/tmp/",
    ];

    /// <summary>Whether a mount is a writable bind of a fixed path that does not belong to the operating system.</summary>
    public static bool MayHaveData(Mount mount) =>
        mount is { Type: Mount.Types.Type.Bind, Readonly: false } && MayHaveData(mount.Source);

    /// <summary>The paths on the node, with their paths in the task.</summary>
    public static IEnumerable<(string Path, string Target)> WrittenBy(TaskSpec? spec) =>
        (spec?.Container?.Mounts ?? []).Where(MayHaveData).Take(MaxPerTask).Select(static m => (m.Source.TrimEnd('/'), m.Target));

    public static List<string> PathsOf(TaskSpec? spec) => [.. WrittenBy(spec).Select(static bind => bind.Path).Distinct()];

    /// <summary>The paths that the option <c>device</c> of writable local volumes names, with their paths in the task.</summary>
    public static IEnumerable<(string Path, string Target)> DevicesOf(TaskSpec? spec) => DevicesAmong(spec?.Container?.Mounts ?? []);

    /// <summary>Those of the devices that are directories, which the task has as a whole.</summary>
    public static IEnumerable<(string Path, string Target)> BoundDevicesOf(TaskSpec spec) =>
        DevicesAmong(spec.Container.Mounts.Where(IsWholeBind)).Where(static device => MayHaveData(device.Path)).Take(MaxPerTask);

    /// <summary>The paths whose mounts are checked before a task starts.</summary>
    public static List<string> CheckedPathsOf(TaskSpec? spec) =>
        [.. PathsOf(spec).Union(DevicesOf(spec).Select(static device => device.Path).Where(MayHaveData)).Take(MaxPerTask)];

    /// <summary>The path without repeated slashes and <c>.</c>.</summary>
    public static string Normalize(string path) =>
        "/" + string.Join('/', path.Split('/', StringSplitOptions.RemoveEmptyEntries).Where(static name => name != "."));

    /// <summary>Whether a path is a directory, or inside it. Neither ends with a slash.</summary>
    public static bool IsWithin(string path, string directory) => $"{path}/".StartsWith($"{directory}/", StringComparison.Ordinal);

    /// <summary>Whether a service always has one task, and has not been declared a cache.</summary>
    public static bool HasOneWriter(ServiceSpec spec) => !spec.IsJob() && NamedVolumes.HasOneTask(spec)
        && SkepLabels.Requested(spec) is { HasPerNodeVolumes: false, Canaries: null, Autoscaling: null };

    /// <summary>The ID of the node that has a service's directories; null if its tasks may start on any.</summary>
    public static string? NodeOf(ServiceSpec? spec)
    {
        var labels = SkepLabels.Requested(spec);
        return labels[SkepLabels.BindNode] is { } node and not SkepLabels.AnyNode && !labels.HasPerNodeVolumes
            && !spec!.IsGlobal() && WrittenBy(spec!.Task).Any()
            ? node
            : null;
    }

    /// <summary>Whether the spec asks for a path to be created if it is missing at the first start.</summary>
    public static bool MayCreate(ServiceSpec spec, string path) =>
        SkepLabels.Requested(spec).CreatedPaths.Contains(path) || IsCreatedByEngine(spec.Task, path);

    /// <summary>Whether a mount asks the engine to create a path whenever it is missing.</summary>
    public static bool IsCreatedByEngine(TaskSpec spec, string path) =>
        spec.Container.Mounts.Any(mount => mount.BindOptions?.Createmountpoint == true && mount.Source.TrimEnd('/') == path);

    private static IEnumerable<(string Path, string Target)> DevicesAmong(IEnumerable<Mount> mounts) =>
        from mount in mounts
        where NamedVolumes.IsLocal(mount) && !mount.Readonly
        let device = mount.VolumeOptions?.DriverConfig?.Options.GetValueOrDefault("device")
        where device is ['/', _, ..]
        select (device.TrimEnd('/'), mount.Target);

    private static bool IsWholeBind(Mount mount) => mount.VolumeOptions is { Subpath: "", DriverConfig.Options: var options }
        && options.GetValueOrDefault("o", "").Split(',').Any(static option => option is "bind" or "rbind");

    private static bool MayHaveData(string path) => path is ['/', _, ..] && !path.Contains("{{", StringComparison.Ordinal)
        && !SystemDirectories.Any(system => $"{path}/".StartsWith(system, StringComparison.Ordinal));
}
