using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.V1;

namespace Skep.Manager.Endpoints.Table;

/// <summary>
/// Maintains the entries of tasks, and of the networks that have tasks. If tasks claim the same address, only the one that is most likely
/// to be alive gets an entry.
/// </summary>
internal sealed class TaskEntries(Topics topics)
{
    private readonly Dictionary<(string NetworkId, string TaskId), Claim> _claims = [];
    private readonly Counts<(string NetworkId, string Address)> _claimants = new();
    private readonly Counts<string> _tasksOfNetwork = new();

    /// <summary>Replaces one state of a task by the next. Either may be null.</summary>
    public void Replace(ActiveTask? old, ActiveTask? next)
    {
        foreach (NetworkAttachment attachment in next?.Networks ?? [])
        {
            Network network = attachment.Network;
            _tasksOfNetwork.Add(network.Id, next!.Task.Id);
            var entry = new NetworkEntry { NetworkId = network.Id, Name = network.Spec.Annotations?.Name ?? "" };
            topics.Set(network.Id, NetworkKey(network.Id), new() { Network = entry });
            Set(network.Id, next.Task.Id, new(next, EntryOf(next, attachment)));
        }
        foreach (string networkId in (old?.Networks ?? []).Select(static a => a.Network.Id))
        {
            if (_tasksOfNetwork.Remove(networkId, old!.Task.Id))
            {
                Set(networkId, old.Task.Id, null);
            }
            if (_tasksOfNetwork.Of(networkId).Count == 0)
            {
                topics.Set(networkId, NetworkKey(networkId), null);
            }
        }
    }

    private static string NetworkKey(string networkId) => $"network/{networkId}";

    private static TaskEntry EntryOf(ActiveTask active, NetworkAttachment attachment) => new()
    {
        NetworkId = attachment.Network.Id,
        TaskId = active.Task.Id,
        ServiceId = active.Task.ServiceId,
        NodeId = active.Task.NodeId,
        Name = ObjectNames.Of(active.Task),
        Aliases = { active.Task.ServiceId.Length == 0 ? attachment.Aliases : [] },
        Addresses = { EntryAddresses.OnePerFamily(attachment.Addresses) },
        Serving = active.IsServing,
        Hostname = active.Hostname,
    };

    private void Set(string networkId, string taskId, Claim? claim)
    {
        HashSet<string> affected = [taskId];
        if (_claims.Remove((networkId, taskId), out Claim? old))
        {
            foreach (string address in old.Entry.Addresses)
            {
                _claimants.Remove((networkId, address), taskId);
                affected.UnionWith(_claimants.Of((networkId, address)));
            }
        }
        if (claim is not null)
        {
            _claims[(networkId, taskId)] = claim;
            foreach (string address in claim.Entry.Addresses)
            {
                affected.UnionWith(_claimants.Of((networkId, address)));
                _claimants.Add((networkId, address), taskId);
            }
        }
        foreach (string id in affected)
        {
            Claim? current = _claims.GetValueOrDefault((networkId, id));
            bool isListed = current is not null && !RivalsOf(current.Entry).Any(rival => rival.Outranks(current));
            topics.Set(networkId, $"task/{networkId}/{id}", isListed ? new() { Task = current!.Entry } : null);
        }
    }

    private IEnumerable<Claim> RivalsOf(TaskEntry entry) =>
        from address in entry.Addresses
        from id in _claimants.Of((entry.NetworkId, address))
        where id != entry.TaskId
        select _claims[(entry.NetworkId, id)];

    private sealed record Claim(ActiveTask Owner, TaskEntry Entry)
    {
        // A task with a fixed address keeps it until its successor may start.
        private (bool, bool MayRun, bool IsStopping, DateTimeOffset) Rank => (
            !Owner.IsNodeDown,
            Owner.Task.IsWanted() && Owner.Task.DesiredState != TaskState.Ready,
            !Owner.Task.IsWanted() && Owner.Task.Observed() >= TaskState.Starting,
            Owner.Task.CreatedAt());

        public bool Outranks(Claim other) =>
            (Rank == other.Rank ? string.CompareOrdinal(Entry.TaskId, other.Entry.TaskId) : Rank.CompareTo(other.Rank)) > 0;
    }
}
