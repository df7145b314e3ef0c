using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Specs;

namespace Skep.Manager.Routing;

/// <summary>What routers need to know about a task, as the endpoint table and the explanations both see it.</summary>
internal static class RoutedTasks
{
    /// <summary>Whether a task should get requests, unless its agent has withdrawn it.</summary>
    public static bool IsServing(SwarmTask task, Node? node) =>
        TaskErrors.IsAlive(task.Status) && task.IsWanted() && !TaskFacts.IsUnreachable(node);

    /// <summary>Whether a task listens on its node's own addresses: it is a process, or a container on the network <c>host</c>.</summary>
    public static bool IsOnHostNetwork(SwarmTask task) =>
        task.Spec?.Generic is not null || task.Networks.Any(static a => EngineNetworks.IsHost(a.Network));
}
