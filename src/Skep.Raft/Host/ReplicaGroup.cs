using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Skep.Raft.Consensus;
using Skep.Raft.Log;
using Skep.Raft.Transport;

namespace Skep.Raft;

/// <summary>
/// This member's replica of a group: runs <see cref="RaftCore"/> on a real disk, clock and network. All work except disk writes happens in
/// turns, one at a time (<see cref="SerialWork"/>), on whichever thread has input for it.
/// </summary>
public sealed partial class ReplicaGroup : IAsyncDisposable, IGroupInbox
{
    /// <summary>
    /// Under load, a member that the quorum does not need and that has no waiting callers gets its entries up to this much later, in fewer
    /// messages.
    /// </summary>
    private const int BatchDelayMs = 4;

    private readonly ReplicaGroupOptions _options;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;

    // The clock of the core: ms since the start. A group of one starts with its election timeout expired.
    private readonly long _startTimestamp;
    private readonly long _clockOffsetMs;

    // Raft itself: term, vote, log, commit index, and who leads.
    private readonly RaftCore _core;

    // The disk: what the core wants written, and the number of its last write that is on disk.
    private readonly RaftLog _log;
    private readonly LogWriter _writer;
    private ulong _storedWrite;

    // The same number, as last reported to the core.
    private ulong _reportedWrite;

    // The transport, and the members that it knows.
    private readonly RaftTransport _transport;
    private RaftConfiguration? _transportMembers;

    // Input for the next turn: messages and requests, bounded; and the few inputs that must not be dropped.
    private readonly Channel<ReplicaInput> _inbox;
    private readonly ConcurrentQueue<ReplicaInput> _reports = new();

    // Callers that wait: for their commands, for linearizable reads, for a leadership transfer, for a status.
    private readonly ProposalQueue _proposals;
    private readonly ReplicaReads _reads;
    private readonly LeadershipTransfer _transfer;
    private readonly StatusBoard _board;

    // The state machine: committed entries are applied to it, and snapshots are taken of it. One snapshot's file is written at a time.
    private readonly IStateMachine _machine;
    private readonly EntryApplier _applier;
    private readonly SnapshotTaker _snapshots;
    private readonly PeerSnapshots _peerSnapshots;
    private readonly SemaphoreSlim _snapshotGate = new(1, 1);

    // Turns, and the ticks that trigger a turn when nothing else does: for heartbeats, elections and timeouts.
    private readonly SerialWork _work;
    private readonly TickPace _pace;
    private readonly GroupTicker _ticker;
    private readonly GroupTicker.Ticked _ticked;
    private bool _hasTicked;

    // The election may be due earlier than the next tick is set for.
    private bool _isTickToBeSet;

    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _disposed;

    internal ReplicaGroup(
        ReplicaGroupOptions options,
        RaftMember self,
        RaftLog log,
        RaftTransport transport,
        GroupTicker ticker,
        IStateMachine machine,
        ReplicaStart start,
        Random random,
        TimeProvider time,
        ILogger logger)
    {
        (_options, _log, _transport, _machine, _time, _logger) = (options, log, transport, machine, time, logger);
        _startTimestamp = time.GetTimestamp();
        var core = new CoreOptions
        {
            Id = self.Id,
            Group = options.GroupId,
            ElectionTimeoutMs = options.ElectionTimeoutMs,
            PromiseMs = Math.Min(options.ElectionTimeoutMs, TickPace.PromiseMs(options.HeartbeatMs)),
            IdlePromiseMs = Math.Min(options.ElectionTimeoutMs, TickPace.IdlePromiseMs(options.HeartbeatMs)),
            HeartbeatMs = options.HeartbeatMs,
            IdleHeartbeatMs = TickPace.IdleHeartbeatMs(options.HeartbeatMs),
            BatchDelayMs = BatchDelayMs,
            CommitNoticeMs = TickPace.BusyMs(options.HeartbeatMs),
        };

        // Nobody else can lead a group of one, so it need not wait for a leader.
        _clockOffsetMs = start.IsAlone ? 3L * options.ElectionTimeoutMs : 0;
        _core = new RaftCore(core, start.HardState, start.Snapshot, new LogSource(log.Engine, options.GroupId), random, 0);
        _inbox = Channel.CreateBounded<ReplicaInput>(new BoundedChannelOptions(options.MaxQueuedMessages) { SingleReader = true });
        _proposals = new ProposalQueue(_core, options.MaxQueuedProposals, NotLeader);
        _reads = new ReplicaReads(2L * options.ElectionTimeoutMs, (ulong)random.NextInt64(), NotLeader);
        _transfer = new LeadershipTransfer(_core);
        _applier = new EntryApplier(options.GroupId, _core, machine, _proposals, start.SnapshotIndex);
        _board = new StatusBoard(_core, _applier, options.StatusChanged);
        _writer = new LogWriter(options.GroupId, log, time, logger, OnStored, e => Stop(e));
        _snapshots = new SnapshotTaker(options, log, machine, start, _core.LastIndex, _snapshotGate, OnSnapshotTaken, logger);
        _peerSnapshots = new PeerSnapshots(options.GroupId, log, transport, _snapshotGate, OnSnapshotSent);
        UpdateTransportMembers();
        _work = new SerialWork(TurnAsync);
        _pace = new TickPace(options.HeartbeatMs);
        (_ticker, _ticked) = (ticker, ticker.Add(Tick, _work));

        // Other members may have messages for it immediately.
        transport.Register(options.GroupId, this);
        _work.Request();
    }

    /// <summary>The group as this member sees it, at most one tick old.</summary>
    public ReplicaStatus Status => _board.Status;

    /// <summary>
    /// Completes when the group is closed, or faults with the error that stopped it. The process should then exit with that error.
    /// </summary>
    public Task Completion => _completion.Task;

    /// <summary>
    /// Completes when this member's disk is full: accepted entries wait for space, and no more are accepted. Replaced by a new task once
    /// there is space.
    /// </summary>
    public Task<LogFullException> UntilFull => _writer.UntilFull;

    /// <summary>This member's current metrics.</summary>
    public RaftGroupMetrics Metrics => new(
        Status.Term,
        Math.Max(Status.LastIndex, _applier.Applied),
        _applier.Applied,
        _log.Engine.Read(_options.GroupId, static g => g.SnapshotIndex),
        _proposals.Count,
        _log.Engine.Syncs,
        _log.Engine.LastSyncTime,
        _log.Engine.SegmentCount);

    /// <summary>Proposes a command; returns when a majority holds it on disk and this member has applied it.</summary>
    /// <param name="command">1 byte to 4 MiB; copied during the call.</param>
    /// <param name="ct">Cancels the wait; the command may still be applied.</param>
    /// <returns>The command's index.</returns>
    /// <exception cref="NotLeaderException">This member is not the leader; the command was not accepted.</exception>
    /// <exception cref="ProposalLostException">The leadership was lost; it is unknown whether the command was committed.</exception>
    /// <exception cref="LogFullException">This member's disk is full; the command was not accepted.</exception>
    /// <exception cref="ArgumentException">The command is empty or too long.</exception>
    /// <exception cref="ObjectDisposedException">The group is closed.</exception>
    /// <remarks>The continuations of several proposals share a thread, so they must not block for long.</remarks>
    public Task<ulong> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken ct = default) => ProposeAsync(command, inTerm: 0, ct);

    /// <summary>
    /// Proposes a command that was derived from this member's state as the leader of a term. In another term that state may have changed,
    /// so the command is rejected with <see cref="NotLeaderException"/>.
    /// </summary>
    /// <inheritdoc cref="ProposeAsync(ReadOnlyMemory{byte}, CancellationToken)"/>
    /// <param name="command">1 byte to 4 MiB; copied during the call.</param>
    /// <param name="inTerm">The term; 0 for any.</param>
    /// <param name="ct">Cancels the wait; the command may still be applied.</param>
    public Task<ulong> ProposeAsync(ReadOnlyMemory<byte> command, ulong inTerm, CancellationToken ct = default)
    {
        if (Refusal(command) is { } refusal)
        {
            return Task.FromException<ulong>(refusal);
        }

        // Copied, since the log's end stays in memory for members that lag.
        var proposal = new Proposal(command.ToArray(), inTerm);
        Task<ulong> queued = Queue(proposal, ct);
        _work.Request();
        return queued;
    }

    /// <summary>
    /// Proposes commands that depend on each other. They get consecutive indexes or are all rejected. After a
    /// <see cref="ProposalLostException"/>, any prefix of them may be committed.
    /// </summary>
    /// <param name="commands">At least one. They are not copied, and must never change.</param>
    /// <param name="inTerm">The term; 0 for any.</param>
    /// <returns>The index of the last command.</returns>
    public Task<ulong> ProposeAllAsync(byte[][] commands, ulong inTerm)
    {
        if (commands.Select(static c => Refusal(c)).FirstOrDefault(static r => r is not null) is { } refusal)
        {
            return Task.FromException<ulong>(refusal);
        }

        Task<ulong> queued = Queue(new Proposal(commands[^1], inTerm) { Preceding = commands[..^1] }, CancellationToken.None);
        _work.Request();
        return queued;
    }

    /// <summary>
    /// As <see cref="ProposeAsync(ReadOnlyMemory{byte}, CancellationToken)"/>, for callers that have several commands at a time, or a
    /// thread to spare: the command waits until <see cref="ProposeQueued"/>, or until the group has its next turn for another reason.
    /// </summary>
    /// <inheritdoc cref="ProposeAsync(ReadOnlyMemory{byte}, CancellationToken)"/>
    /// <param name="command">1 byte to 4 MiB; copied during the call.</param>
    /// <param name="awaitedBy">
    /// Members whose own callers wait for it to be applied. They learn of the commit immediately; the others with the next entries, or a
    /// few milliseconds later.
    /// </param>
    /// <remarks>
    /// The continuation runs as part of the group's own work, possibly inside <see cref="ProposeQueued"/>: it must be short and must not
    /// block.
    /// </remarks>
    public Task<ulong> EnqueueAsync(ReadOnlyMemory<byte> command, ulong[]? awaitedBy = null) => Refusal(command) is { } refusal
        ? Task.FromException<ulong>(refusal)
        : Queue(new Proposal(command.ToArray(), isAwaitedBriefly: true, members: awaitedBy), CancellationToken.None);

    /// <summary>
    /// Proposes the commands that <see cref="EnqueueAsync"/> queued, on this thread unless another is running the group's turn: waking a
    /// thread costs as much as the rest of a command. Call it without locks that the state machine takes.
    /// </summary>
    public void ProposeQueued() => _work.RunHere(EntryApplier.MaxEntriesOnLentThread);

    private static ArgumentException? Refusal(ReadOnlyMemory<byte> command) => command.Length is 0 or > LogFormat.MaxPayloadSizeBytes
        ? new($"a command has {command.Length} bytes, expected 1 to {LogFormat.MaxPayloadSizeBytes}", nameof(command))
        : null;

    private Task<ulong> Queue(Proposal proposal, CancellationToken ct)
    {
        if (ct.IsCancellationRequested || !_proposals.TryAdd(proposal))
        {
            return QueueAsync(proposal, ct);
        }

        return ct.CanBeCanceled ? proposal.Task.WaitAsync(ct) : proposal.Task;
    }

    private async Task<ulong> QueueAsync(Proposal proposal, CancellationToken ct)
    {
        try
        {
            await _proposals.AddAsync(proposal, ct);
        }
        catch (ChannelClosedException e)
        {
            throw e.InnerException ?? new ObjectDisposedException(nameof(ReplicaGroup), "the raft group is closed");
        }

        _work.Request();
        return await proposal.Task.WaitAsync(ct);
    }

    /// <summary>
    /// Completes when this member has applied everything that was committed when the call started, so that a following read is linearizable
    /// (Raft dissertation, 6.4). A follower requests the index from the leader.
    /// </summary>
    /// <exception cref="NotLeaderException">No leader responds; a read might be stale.</exception>
    public Task ReadIndexAsync(CancellationToken ct = default) => RequestAsync(static d => new ReplicaInput.ReadRequest(d), ct);

    /// <summary>Transfers the leadership to a member, and completes when it is the leader. Proposals wait meanwhile.</summary>
    /// <exception cref="InvalidOperationException">The transfer was rejected, or did not finish within an election timeout.</exception>
    public Task TransferAsync(ulong member, CancellationToken ct = default) =>
        RequestAsync(d => new ReplicaInput.TransferRequest(member, d), ct);

    /// <summary>
    /// Changes the members by joint consensus, and completes when the leader has started the change. Use <see cref="WaitForAsync"/> to wait
    /// for its end.
    /// </summary>
    /// <param name="voters">The new voters, 1 to 7.</param>
    /// <param name="learners">The new learners.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="InvalidOperationException">The change is invalid, or not possible now.</exception>
    public Task ChangeMembersAsync(IReadOnlyList<RaftMember> voters, IReadOnlyList<RaftMember> learners, CancellationToken ct = default) =>
        RequestAsync(d => new ReplicaInput.ChangeRequest(voters, learners, d), ct);

    /// <summary>
    /// Sends an application message to another member, outside the log; never blocks. Like any message it may be lost, so a sender that
    /// needs a response must retry.
    /// </summary>
    /// <param name="bytes">At most 4 MiB; copied during the call.</param>
    public void SendAside(ulong member, ReadOnlySpan<byte> bytes)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bytes.Length, LogFormat.MaxPayloadSizeBytes);
        _transport.SendAside(member, _options.GroupId, bytes);
    }

    /// <summary>What this member, as leader, knows of the members; empty if it does not lead.</summary>
    public async Task<IReadOnlyList<ReplicaProgress>> ReadProgressAsync(CancellationToken ct = default)
    {
        var done = new TaskCompletionSource<IReadOnlyList<ReplicaProgress>>(TaskCreationOptions.RunContinuationsAsynchronously);
        await RequestAsync(new ReplicaInput.ProgressRequest(done), ct);
        return await done.Task.WaitAsync(ct);
    }

    /// <summary>Waits until the group's status meets a condition.</summary>
    public Task<ReplicaStatus> WaitForAsync(Func<ReplicaStatus, bool> wanted, CancellationToken ct = default) =>
        _board.WaitForAsync(wanted, _completion.Task, isForMembers: false, ct);

    /// <summary>As <see cref="WaitForAsync"/>, for long waits: writes do not wake it, and it sees new indexes at the next tick.</summary>
    public Task<ReplicaStatus> WaitForMembersAsync(Func<ReplicaStatus, bool> wanted, CancellationToken ct) =>
        _board.WaitForAsync(wanted, _completion.Task, isForMembers: true, ct);

    /// <summary>Stops accepting proposals, and fails pending calls. The host owns the log.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        Stop(null);
        await _work.Ended;
        _ticked.Dispose();
        await _peerSnapshots.Idle;
        await _writer.DisposeAsync();
        await _snapshots.DisposeAsync();
        _completion.TrySetResult();
        _snapshotGate.Dispose();
        _stop.Dispose();
    }

    bool IGroupInbox.TryReceive(Message message) => _inbox.Writer.TryWrite(new ReplicaInput.Received(message));

    void IGroupInbox.ReceiveAside(ulong from, ReadOnlyMemory<byte> bytes) => _options.Aside?.Invoke(from, bytes);

    void IGroupInbox.Handle() => _work.RunHere(EntryApplier.MaxEntriesOnLentThread);

    void IGroupInbox.StreamEnded(ulong member)
    {
        // It comes after the messages that the stream brought.
        var ended = new ReplicaInput.StreamEnded(member);
        if (_inbox.Writer.TryWrite(ended))
        {
            _work.Request();
        }
        else
        {
            Report(ended);
        }
    }

    Task<bool> IGroupInbox.ReceiveSnapshotAsync(SnapshotMeta snapshot, Func<Stream, Task> copy) =>
        snapshot.Index <= _applier.Applied ? Task.FromResult(false) : _peerSnapshots.ReceiveAsync(snapshot, copy);

    private async Task RequestAsync(Func<TaskCompletionSource, ReplicaInput> input, CancellationToken ct)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await RequestAsync(input(done), ct);
        await done.Task.WaitAsync(ct);
    }

    private async Task RequestAsync(ReplicaInput input, CancellationToken ct)
    {
        try
        {
            await _inbox.Writer.WriteAsync(input, ct);
        }
        catch (ChannelClosedException e)
        {
            throw e.InnerException ?? new ObjectDisposedException(nameof(ReplicaGroup), "the raft group is closed");
        }

        _work.Request();
    }

    private void Tick(bool here)
    {
        Volatile.Write(ref _hasTicked, true);
        if (here)
        {
            _work.RunHere(EntryApplier.MaxEntriesOnLentThread);
        }
        else
        {
            _work.Request();
        }
    }

    private void Report(ReplicaInput input)
    {
        _reports.Enqueue(input);
        _work.Request();
    }

    // Called on the log's thread. A thread switch costs more than handling a few entries, so the turn runs here. A leader with many entries
    // runs it on another thread, because the next sync must not wait for it.
    private void OnStored(ulong write, int records)
    {
        Volatile.Write(ref _storedWrite, write);
        if (records <= FewEntries || Status.Role != ReplicaRole.Leader)
        {
            _work.RunHere(FewEntries);
        }
        else
        {
            _work.Request();
        }
    }

    private void OnSnapshotTaken(ulong index) => Report(new ReplicaInput.SnapshotTaken(index));

    private void OnSnapshotSent(ulong member, bool hasArrived) => Report(new ReplicaInput.SnapshotSent(member, hasArrived));

    private long NowMs() => _clockOffsetMs + (long)_time.GetElapsedTime(_startTimestamp).TotalMilliseconds;
}
