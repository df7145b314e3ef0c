using Docker.DotNet.Models;
using Skep.Specs;
using Skep.V1;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Remembers which anonymous volumes the containers of Docker Compose have had. Nothing else links such a volume to its
/// service, and <c>docker compose down</c> removes the container.
/// </summary>
internal sealed class ComposeVolumes
{
    public const string ProjectLabel = "com.docker.compose.project";
    public const string ServiceLabel = "com.docker.compose.service";

    private const string OneOffLabel = "com.docker.compose.oneoff";

    // These keep a node's report within its size.
    private const int MaxMounts = 200;
    private const int MaxTextChars = 256;

    private readonly Lock _gate = new();
    private readonly Dictionary<ComposeMount, string> _volumes = [];

    /// <param name="containers">Those of Compose, stopped ones included.</param>
    /// <param name="existing">The names of the engine's anonymous volumes.</param>
    /// <returns>The latest mount of each volume, by the volume's name.</returns>
    public Dictionary<string, ComposeMount> Update(IEnumerable<ContainerListResponse> containers, IReadOnlySet<string> existing)
    {
        lock (_gate)
        {
            foreach ((ComposeMount mount, string volume) in containers.OrderBy(static c => c.Created).SelectMany(MountsOf))
            {
                if (_volumes.Count < MaxMounts || _volumes.ContainsKey(mount))
                {
                    _volumes[mount] = volume;
                }
            }
            foreach (ComposeMount mount in _volumes.Keys.Where(mount => !existing.Contains(_volumes[mount])).ToList())
            {
                _volumes.Remove(mount);
            }
            return _volumes.DistinctBy(static entry => entry.Value).ToDictionary(static entry => entry.Value, static entry => entry.Key);
        }
    }

    private static IEnumerable<(ComposeMount Mount, string Volume)> MountsOf(ContainerListResponse container)
    {
        string project = LabelOf(ProjectLabel), service = LabelOf(ServiceLabel);
        if (LabelOf(OneOffLabel) == "True" || !IsValid(project) || !IsValid(service))
        {
            return [];
        }
        return
            from mount in container.Mounts ?? []
            where mount is { RW: true, Name: not null } && NamedVolumes.IsAnonymous(mount.Name) && IsValid(mount.Destination)
            select (new ComposeMount { Project = project, Service = service, Path = mount.Destination }, mount.Name!);

        string LabelOf(string key) => container.Labels?.TryGetValue(key, out string? value) == true ? value : "";

        static bool IsValid(string? text) => text is { Length: > 0 and <= MaxTextChars };
    }
}
