using Docker.Swarmkit.V1;
using Skep.Api;
using Swarmctl.Connection;

namespace Swarmctl.Tasks;

/// <summary>The nodes that are down. The manager lists their tasks with the states that they last reported.</summary>
internal sealed class DownNodes(IEnumerable<Node> nodes)
{
    private readonly Dictionary<string, Node> _down = nodes.Where(LostTasks.IsDown).ToDictionary(static n => n.Id);

    public static async Task<DownNodes> ReadAsync(Session s, CancellationToken ct) =>
        new(await s.Names.AllNodesAsync(ct));

    public Node? NodeOf(SwarmTask task) => _down.GetValueOrDefault(task.NodeId);

    public bool IsLost(SwarmTask task) => LostTasks.IsLost(task, NodeOf(task));

    public bool IsRunning(SwarmTask task) => LostTasks.IsRunning(task, NodeOf(task));
}
