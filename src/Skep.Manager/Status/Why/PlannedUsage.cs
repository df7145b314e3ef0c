using Docker.Swarmkit.V1;
using Skep.Scheduling;

namespace Skep.Manager.Why;

/// <summary>The nodes and shares as the earlier services of a plan leave them.</summary>
internal sealed class PlannedUsage
{
    private readonly Dictionary<string, NodeKind> _networks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, NodeState> _changed = new(StringComparer.Ordinal);

    /// <summary>The shares; null before the first service.</summary>
    public RoleLedger? Shares { get; set; }

    /// <summary>A node of the fleet with the planned changes.</summary>
    public NodeState Of(NodeState node) => _changed.GetValueOrDefault(node.Node.Id, node);

    /// <summary>The private copy of a node, to be changed.</summary>
    public NodeState ToChange(NodeState node) =>
        _changed.TryGetValue(node.Node.Id, out NodeState? copy) ? copy : _changed[node.Node.Id] = node.Copy();

    /// <summary>Records that a planned task puts its networks into use on a node.</summary>
    public void Use(IEnumerable<RequiredNetwork> networks, Node node)
    {
        foreach (RequiredNetwork network in networks)
        {
            _networks.TryAdd(network.Id, RequiredNetwork.KindOf(node));
        }
    }

    /// <summary>Requirements with the kinds of node that the plan has chosen for networks without tasks.</summary>
    public TaskRequirements Tie(TaskRequirements task) =>
        task.With(n => n.InUseOn is null && _networks.TryGetValue(n.Id, out NodeKind kind) ? n with { InUseOn = kind } : n);
}
