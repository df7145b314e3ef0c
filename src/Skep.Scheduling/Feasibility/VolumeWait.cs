using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Scheduling;

/// <summary>Why a task waits for a volume, for its status, the log and <c>why</c>. Pure.</summary>
/// <param name="Summary">Names the volume and its node.</param>
/// <param name="Advice">The commands that help.</param>
/// <param name="Node">The volume's node, if it is ready and another filter rejects it.</param>
public sealed record VolumeWait(string Summary, string Advice, NodeState? Node = null)
{
    /// <summary>The text for the task's status.</summary>
    public string Status => Node is null ? $"no suitable node ({Summary})" : $"no suitable node ({Summary}: {NoSuitableNode.Of(Failure)})";

    /// <summary>Whether the application has the volume's data in a healthy member too.</summary>
    public bool HasHealthyReplica { get; init; }

    /// <summary>The filter that rejects <see cref="Node"/>.</summary>
    public FeasibilityFilters Failure { get; private init; }

    /// <summary>Null if the task's volumes are not what keeps it from a node.</summary>
    /// <param name="task">What the task requires.</param>
    /// <param name="stateOf">Finds a node by its id.</param>
    public static VolumeWait? Of(TaskRequirements task, Func<string, NodeState?> stateOf)
    {
        if (task.Volumes.Undecided is { } undecided)
        {
            return new($"the {undecided.Hold.Description}", $"Choose the copy to use: swarmctl volume release {undecided.Name} --to NODE");
        }
        if (task.Volumes.Held is not [var held, ..])
        {
            return task.Volumes.Released.FirstOrDefault(old => stateOf(old.NodeId) is { } state
                && Feasibility.Fits(task, state, FeasibilityFilters.All & ~FeasibilityFilters.Volume)) is { } usable
                ? OnlyOldCopy(usable, NameOf(usable, stateOf))
                : null;
        }
        string name = NameOf(held, stateOf);
        bool isVolume = held.BoundBy is null;
        string where = isVolume ? $"volume {held.Volume} is on node {name}" : $"directory {UserText.Short(held.Volume)} is on node {name}";
        string release = isVolume
            ? $"To start with an empty volume on another node: swarmctl volume release {held.Volume}"
            : BindAdvice.Leave(held.BoundBy!);
        string restore = AdviseRestore(isVolume ? held.Volume : null, task.Stack);
        string rejoined = isVolume
            ? $"If the machine has rejoined, or another node has the data: swarmctl volume release {held.Volume} --to NODE. "
            : "";
        if (task.Volumes.Held.FirstOrDefault(other => other.NodeId != held.NodeId) is { } apart)
        {
            string other = NameOf(apart, stateOf), move = $"swarmctl volume move {apart.Volume} {name}";
            string advice = isVolume ? $"Bring them together: {move}"
                : $"If the current directory is on {other}: {BindAdvice.MoveTo(held.BoundBy!, apart.NodeId)}. If it is on {name}: {move}";
            return new($"{where}, but volume {apart.Volume} is on node {other}", advice);
        }
        if (stateOf(held.NodeId) is not { } node)
        {
            return new($"{where}, which was removed from the cluster", rejoined + restore + release);
        }
        if (!Feasibility.IsReady(node.Node))
        {
            string state = StateOf(node.Node);
            if (state is "shutting down" or "down" or "unknown" && NodeTraits.IsShuttingDown(node.Node.Description))
            {
                string boot = $"The task continues with its data when {name} has booted. {rejoined}{restore}";
                return new($"{where}, which was shut down", boot + release);
            }
            string move = isVolume ? $"To move it: swarmctl volume move {held.Volume} NODE. " : "";
            string start = state is "drained" or "paused" ? $"To continue with the data: swarmctl node activate {name}. {move}"
                : $"Start swarmd on {name}, and the task continues with its data. {rejoined}{restore}";
            return new($"{where}, which is {(state == "unknown" ? "not registered yet" : state)}", start + release);
        }
        if (task.Volumes.Released.FirstOrDefault(old => old.NodeId == held.NodeId) is { } stale)
        {
            return OnlyOldCopy(stale, name);
        }
        return Feasibility.FirstFailure(task, node) is not FeasibilityFilters.None and var failure
            ? new($"{where}, which cannot run the task", release, node) { Failure = failure }
            : null;
    }

    /// <summary>The state of a volume's node in one word; null is a node that was removed.</summary>
    public static string StateOf(Node? node) => node is null ? "removed" : (node.Status?.State, node.Spec?.Availability) switch
    {
        (NodeStatus.Types.State.Ready, NodeSpec.Types.Availability.Drain) => "drained",
        (NodeStatus.Types.State.Ready, NodeSpec.Types.Availability.Pause) => "paused",
        (NodeStatus.Types.State.Ready, _) when NodeTraits.IsShuttingDown(node.Description) => "shutting down",
        (NodeStatus.Types.State.Ready, _) => "ready",
        (NodeStatus.Types.State.Down, _) => "down",
        (NodeStatus.Types.State.Disconnected, _) => "disconnected",
        _ => "unknown",
    };

    // A directory is only in the backups of its stack.
    private static string AdviseRestore(string? volume, string? stack)
    {
        string ofVolume = $"swarmctl volume restore {volume} --replace --node NODE. ";
        string ofStack = $"If the node is lost and its stack has backups, restore the whole stack: swarmctl stack restore {stack} "
            + "--replace. ";
        return (volume, stack) switch
        {
            (null, null) => "",
            (null, _) => ofStack,
            (_, null) => $"If the node is lost and the volume has backups, restore one: {ofVolume}",
            _ => $"{ofStack}If only the volume has: {ofVolume}",
        };
    }

    private static VolumeWait OnlyOldCopy(VolumeOnNode old, string name) => new(
        $"volume {old.Volume} was released, and only node {name}, which has its old data, can run the task",
        $"To continue with the old data: swarmctl volume release {old.Volume} --to {name}. "
        + $"To delete it and start empty: swarmctl volume rm {old.Volume} --node {name}");

    private static string NameOf(VolumeOnNode copy, Func<string, NodeState?> stateOf) =>
        stateOf(copy.NodeId) is { } state ? UserText.Short(ObjectNames.Of(state.Node)) : copy.NodeName;
}
