using Docker.Swarmkit.V1;

namespace Skep.Api;

/// <summary>
/// How an agent advertises in its node description which runtimes it has, so that it receives only tasks that it can run. An engine label
/// marks Skep's own agents (SkepMark.EngineLabel).
/// </summary>
public static class NodeTraits
{
    /// <summary>The type of plugin entries that name a generic runtime; the name of the entry is the runtime's kind.</summary>
    public const string RuntimePluginType = "Runtime";

    /// <summary>The kind of the runtime for processes of the host.</summary>
    public const string ProcessRuntime = "process";

    /// <summary>The engine label with the address at which a manager serves frameworks.</summary>
    public const string OffersLabel = "skep.offers";

    /// <summary>The label of a node, or else of its engine, with the size of the disk that frameworks are offered.</summary>
    public const string DiskLabel = "skep.offers.disk";

    /// <summary>The engine label of a node whose machine is shutting down. It stays until the node has started again.</summary>
    public const string ShutdownLabel = "skep.shutdown";

    /// <summary>The engine label of a node whose engine is Podman.</summary>
    public const string PodmanLabel = "skep.podman";

    public static bool HasPodman(NodeDescription? description) => description?.Engine?.Labels.ContainsKey(PodmanLabel) == true;

    /// <summary>Whether the engine is Podman 4, whose API may not show that <c>podman stop</c> has ended a container.</summary>
    public static bool HasPodman4(NodeDescription? description) =>
        HasPodman(description) && IsVersion4(description!.Engine.EngineVersion);

    public static bool IsVersion4(string engineVersion) => engineVersion.StartsWith("4.", StringComparison.Ordinal);

    /// <summary>Whether the node has announced a shutdown of its machine, and so takes no tasks.</summary>
    public static bool IsShuttingDown(NodeDescription? description) => description?.Engine?.Labels.ContainsKey(ShutdownLabel) == true;

    /// <summary>Creates the entry for EngineDescription.plugins that advertises the process runtime.</summary>
    public static PluginDescription NewProcessRuntimePlugin() => new() { Type = RuntimePluginType, Name = ProcessRuntime };

    /// <summary>Whether the node has a running container engine: only then does its description contain an engine version.</summary>
    public static bool HasEngine(NodeDescription? description) => !string.IsNullOrEmpty(description?.Engine?.EngineVersion);

    /// <summary>Whether the node runs tasks of a certain generic runtime.</summary>
    public static bool HasRuntime(NodeDescription? description, string kind)
    {
        if (description?.Engine is { } engine)
        {
            foreach (PluginDescription plugin in engine.Plugins)
            {
                if (plugin.Type == RuntimePluginType && plugin.Name == kind)
                {
                    return true;
                }
            }
        }
        return false;
    }
}
