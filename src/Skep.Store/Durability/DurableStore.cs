using Skep.Raft;
using Skep.Store.Members;

namespace Skep.Store.Durability;

/// <summary>
/// A <see cref="ClusterStore"/> on a Raft group: what a transaction changed is on the disks of a majority before it returns, and
/// a manager that is killed at any point comes back with the same objects under the same versions.
/// </summary>
public sealed class DurableStore
{
    /// <summary>The number of the managers' group, which holds the cluster's objects.</summary>
    public const ulong GroupId = 1;

    // After an election all nodes connect again, which in a large cluster costs far more than waiting out a pause of the leader.
    private const int NodesWithoutTimeout = 100;
    private const int TimeoutPerNodeMs = 2;
    private const int MaxTimeoutMs = 2_500;

    private readonly ReplicaGroup _group;

    private DurableStore(ClusterStore store, RaftHost host, ReplicaGroup group, bool founds)
    {
        (Store, _group, MemberId, IsFounder) = (store, group, host.Member.Id, founds);
        Members = new(group, host);
    }

    /// <summary>The objects.</summary>
    public ClusterStore Store { get; }

    /// <summary>The managers.</summary>
    public GroupMembers Members { get; }

    /// <summary>This manager's id in all groups (Node.manager_status.raft_id).</summary>
    public ulong MemberId { get; }

    /// <summary>Whether this manager founded the cluster.</summary>
    public bool IsFounder { get; }

    /// <summary>
    /// Takes what other managers say beside the group's own messages, and from whom. On the thread that reads from them: it must return at
    /// once. The first release says nothing here, and passes over what it hears.
    /// </summary>
    public Action<ulong, ReadOnlyMemory<byte>>? Heard { get; set; }

    /// <summary>
    /// Ends when the log is closed, and fails when the disk refuses a write or a sync for another reason than space. The process should
    /// then stop and say so.
    /// </summary>
    public Task Completion => _group.Completion;

    /// <summary>The log's state at this moment.</summary>
    public RaftGroupMetrics Metrics => _group.Metrics;

    /// <summary>
    /// Opens the managers' group, or begins it. The objects of the latest snapshot are there at once; later changes are applied when a
    /// leader has said that they are committed.
    /// </summary>
    /// <param name="host">The log. The store lives until it is closed; the objects can still be read after that.</param>
    /// <param name="options">How the group is opened.</param>
    /// <exception cref="RaftLogException">The log cannot be read or written.</exception>
    /// <exception cref="InvalidOperationException">The log belongs to another member.</exception>
    public static async Task<DurableStore> OpenAsync(RaftHost host, DurableStoreOptions options, CancellationToken ct = default)
    {
        var proposer = new RaftProposer();
        var store = new ClusterStore(options.Time, proposer);
        DurableStore? opened = null;
        try
        {
            ReplicaGroup group = await host.OpenGroupAsync(
                new ReplicaGroupOptions
                {
                    GroupId = GroupId,
                    Founders = options.Founds ? [host.Member] : [],
                    SnapshotEveryEntries = options.SnapshotEveryEntries,
                    TimeoutMs = () => Math.Clamp((store.NodeCount - NodesWithoutTimeout) * TimeoutPerNodeMs, 0, MaxTimeoutMs),
                    Aside = (from, message) => opened?.Heard?.Invoke(from, message),
                },
                new StoreStateMachine(store),
                ct);
            if (options.Founds && group.Status.Configuration is var known
                && known.Voters.Concat(known.OutgoingVoters).Concat(known.Learners).All(m => m.Id != host.Member.Id))
            {
                throw new InvalidOperationException(
                    $"the log belongs to raft member {known.Voters[0].Id:x}, not to {host.Member.Id:x}: use the state directory this "
                    + "member was begun with");
            }
            proposer.Group = group;
            return opened = new DurableStore(store, host, group, options.Founds);
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    /// <summary>Says something to another manager, which its <see cref="Heard"/> takes; it may be lost on the way. Never waits.</summary>
    public void Tell(ulong member, ReadOnlySpan<byte> message) => _group.SendAside(member, message);

    /// <summary>Waits until this manager leads.</summary>
    public async Task UntilLeadingAsync(CancellationToken ct) =>
        await Members.WaitForAsync(static v => v.IsLeading, ct);

    /// <summary>Returns when the store holds all that was committed when the call began: what is read then is not stale.</summary>
    /// <exception cref="StoreException">No leader answers.</exception>
    public async Task ReadBarrierAsync(CancellationToken ct)
    {
        try
        {
            await _group.ReadIndexAsync(ct);
        }
        catch (NotLeaderException e)
        {
            throw new StoreException(StoreErrorKind.NotLeader, e.Message, e);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw new StoreException(StoreErrorKind.Stopped, e.Message, e);
        }
    }
}
