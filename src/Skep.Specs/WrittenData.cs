using Docker.Swarmkit.V1;

namespace Skep.Specs;

/// <summary>
/// Where a service's tasks write: named volumes by their names, and directories of the node by their absolute paths. One
/// directory may be reached through a bind, a bind of its parent, or a volume whose option <c>device</c> names it. Pure.
/// </summary>
public static class WrittenData
{
    /// <summary>The data of a spec, each with its path in the task. Binds count only with one replica.</summary>
    public static IEnumerable<(string Data, string Target)> Of(ServiceSpec? spec) =>
        NamedVolumes.WrittenBy(spec)
            .Concat(spec?.Replicated is { Replicas: 1 } ? DirectoriesOf(spec.Task) : [])
            .Concat(spec?.Replicated is { Replicas: > 0 } ? ImageVolumes.Of(spec).Select(static kept => (kept.Name, kept.Path)) : []);

    public static IEnumerable<(string Data, string Target)> Of(SwarmTask task) =>
        NamedVolumes.WrittenBy(task).Concat(DirectoriesOf(task.Spec));

    public static bool IsDirectory(string data) => data.StartsWith('/');

    /// <summary>Whether two are the same, or one directory contains the other.</summary>
    public static bool Overlap(string a, string b) => a == b || ImageVolumes.IsInside(a, b) || ImageVolumes.IsInside(b, a);

    /// <summary>For example "volume pgdata" or "directory /srv/data".</summary>
    public static string Describe(string data) => $"{(IsDirectory(data) ? "directory" : "volume")} {data}";

    private static IEnumerable<(string Data, string Target)> DirectoriesOf(TaskSpec? spec) =>
        HostBinds.WrittenBy(spec).Concat(HostBinds.DevicesOf(spec)).Select(static bind => (HostBinds.Normalize(bind.Path), bind.Target));
}
