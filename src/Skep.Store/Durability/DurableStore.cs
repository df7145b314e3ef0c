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
        (Store, _group, MemberId, IsBootstrapper) = (store, group, host.Member.Id, founds);
        Members = new(group, host);
    }

    /// <summary>The objects.</summary>
    public ClusterStore Store { get; }

    /// <summary>The managers.</summary>
    public GroupMembers Members { get; }

    /// <summary>This manager's id in all groups (Node.manager_status.raft_id).</summary>
    public ulong MemberId { get; }

    /// <summary>Whether this manager bootstrapped the cluster.</summary>
    public bool IsBootstrapper { get; }

    /// <summary>
    /// Receives out-of-band messages from other managers. It runs on the receiving thread and must return immediately. Release 0.1.0 sends
    /// none, and ignores those that it receives.
    /// </summary>
    public Action<ulong, ReadOnlyMemory<byte>>? Heard { get; set; }

    /// <summary>
    /// Completes when the log is closed. Fails on a disk error other than lack of space; the process should then report it and stop.
    /// </summary>
    public Task Completion => _group.Completion;

    /// <summary>The log's state at this moment.</summary>
    public RaftGroupMetrics Metrics => _group.Metrics;

    /// <summary>
    /// Opens or bootstraps the managers' group. The latest snapshot is loaded immediately; later entries are applied once a leader reports
    /// them as committed.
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
                    BootstrapMembers = options.Founds ? [host.Member] : [],
                    SnapshotEveryEntries = options.SnapshotEveryEntries,
                    ExtraTimeoutMs = () => Math.Clamp((store.NodeCount - NodesWithoutTimeout) * TimeoutPerNodeMs, 0, MaxTimeoutMs),
                    Aside = (from, message) => opened?.Heard?.Invoke(from, message),
                },
                new StoreStateMachine(store),
                ct);
            if (options.Founds && group.Status.Configuration is var known
                && known.Voters.Concat(known.OutgoingVoters).Concat(known.Learners).All(m => m.Id != host.Member.Id))
            {
                throw new InvalidOperationException(
                    $"the log belongs to raft member {known.Voters[0].Id:x}, not to {host.Member.Id:x}: use the state directory this "
                    + "member was created with");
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

    /// <summary>Sends an out-of-band message to another manager's <see cref="Heard"/>. It may be lost, and never blocks.</summary>
    public void Tell(ulong member, ReadOnlySpan<byte> message) => _group.SendAside(member, message);

    /// <summary>Waits until this manager leads.</summary>
    public async Task UntilLeadingAsync(CancellationToken ct) =>
        await Members.WaitForAsync(static v => v.IsLeading, ct);

    /// <summary>Returns when the store has everything that was committed before the call, so that a following read is not stale.</summary>
    /// <exception cref="StoreException">No leader responds.</exception>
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
