using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Dispatch.Sessions;
using Skep.Manager.Dispatch.Writing;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Dispatch;

/// <content>Unresponsive nodes: <see cref="NodeLiveness"/> decides their state; this part stores and reports it.</content>
public sealed partial class NodeDispatcher
{
    private const int MaxNames = 10;
    private static readonly TimeSpan ShowPauseFor = TimeSpan.FromMinutes(10);

    private readonly Lock _ticking = new();
    private readonly ConcurrentQueue<string> _unwritten = new();
    private Task _queueProbe = Task.CompletedTask;
    private bool _isHolding;
    private long _pausedTicks;
    private volatile LeaderPause? _lastPause;

    /// <summary>The number of nodes that became unresponsive together and keep their tasks.</summary>
    public int HeldNodes => Sessions.Held(Now).NodeIds.Count;

    /// <summary>The total time in which this manager was the leader and could not process heartbeats.</summary>
    public TimeSpan PausedTime => TimeSpan.FromTicks(Interlocked.Read(ref _pausedTicks));

    /// <summary>Records a call of a node, which shows that it is alive.</summary>
    public void Hear(string nodeId) => Sessions.Hear(nodeId, Now);

    /// <summary>The held nodes and this manager's recent pause; null if there is neither.</summary>
    internal SilenceStatus? DescribeSilence()
    {
        (List<string> held, TimeSpan downIn, int total) = Sessions.Held(Now);
        LeaderPause? pause = IsRunning && _lastPause is { } last && Time.GetUtcNow() - last.EndedAt.ToDateTimeOffset() < ShowPauseFor
            ? last
            : null;
        if (held.Count == 0)
        {
            return pause is null ? null : new() { Pause = pause };
        }
        List<Node> nodes = Store.Read(view => held.Select(view.Get<Node>).OfType<Node>().ToList());
        return new()
        {
            SilentNodes = (uint)held.Count,
            TotalNodes = (uint)total,
            Names = { nodes.Select(static n => ObjectNames.Of(n)).Order(StringComparer.Ordinal).Take(MaxNames) },
            DownIn = Duration.FromTimeSpan(TimeSpan.FromSeconds(Math.Ceiling(downIn.TotalSeconds))),
            Pause = pause,
        };
    }

    /// <summary>Marks the held nodes as down without waiting for the timeout, and returns their number.</summary>
    /// <exception cref="RpcException">This manager is not the leader.</exception>
    internal int ReleaseHeld()
    {
        EnsureRunning();
        int released = Sessions.ReleaseHeld();
        LogReleased(Logger, released);
        return released;
    }

    private void FindSilent(CancellationToken ct)
    {
        // On a starved manager, a timer's callback may start before the previous one has ended.
        if (!_ticking.TryEnter())
        {
            return;
        }
        try
        {
            // Timers run ahead of other work, so a tick that is on time does not prove that heartbeats get a thread.
            bool hasBacklog = !_queueProbe.IsCompleted;
            _queueProbe = hasBacklog ? _queueProbe : _options.ProbeCallQueue();
            SilenceCheck check = Sessions.Tick(Now, hasBacklog, _facts.ManagerIds);
            NotePause(check);
            NoteHeld(check);
            StoreLiveness(check, ct);
            foreach (string nodeId in Sessions.TakeLost(Now))
            {
                LogLost(Logger, nodeId);
                _ = OrphanTasksAsync(nodeId, ct);
            }
        }
        finally
        {
            _ticking.Exit();
        }
    }

    private void NotePause(SilenceCheck check)
    {
        Interlocked.Add(ref _pausedTicks, check.Skipped.Ticks);
        if (check.Pause < NodeSessions.LongPause)
        {
            return;
        }
        var length = TimeSpan.FromSeconds(Math.Round(check.Pause.TotalSeconds));
        _lastPause = new() { Length = Duration.FromTimeSpan(length), EndedAt = Timestamp.FromDateTimeOffset(Time.GetUtcNow()) };
        if (check.Pause - check.Skipped < NodeSessions.LongPause)
        {
            LogPaused(Logger, (long)length.TotalSeconds);
        }
    }

    private void NoteHeld(SilenceCheck check)
    {
        if (check.Changed.Count == 0 && !_isHolding)
        {
            return;
        }
        (List<string> held, TimeSpan downIn, _) = Sessions.Held(Now);
        if (held.Count > 0 && !_isHolding)
        {
            LogHolding(Logger, (long)downIn.TotalSeconds);
        }
        else if (held.Count == 0 && _isHolding)
        {
            LogHoldEnded(Logger);
        }
        _isHolding = held.Count > 0;
    }

    private void StoreLiveness(SilenceCheck check, CancellationToken ct)
    {
        foreach ((string nodeId, string message) in check.Down)
        {
            LogSilent(Logger, nodeId);
            _ = MarkDownAsync(nodeId, message, ct);
        }
        HashSet<string> changed = [.. check.Changed, .. TakeAwaited(check)];
        while (_unwritten.TryDequeue(out string? nodeId))
        {
            changed.Add(nodeId);
        }
        if (changed.Count > 0)
        {
            _ = StoreStandingAsync(changed, ct);
        }
    }

    private async Task StoreStandingAsync(HashSet<string> nodeIds, CancellationToken ct)
    {
        try
        {
            await _writes.WriteAsync(
                [.. nodeIds.Select(id => (Action<WriteTransaction>)(tx => StoreStanding(tx, id)))], ct);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            LogNotMarked(Logger, e, nodeIds.First());
            Retry();
        }
        catch (OperationCanceledException)
        {
            // The loop may start again under the same leadership.
            Retry();
        }

        void Retry()
        {
            foreach (string nodeId in nodeIds)
            {
                _unwritten.Enqueue(nodeId);
            }
        }
    }

    // The node's liveness may have changed again while this was waiting.
    private void StoreStanding(WriteTransaction tx, string nodeId)
    {
        LivenessState standing = Sessions.StandingOf(nodeId);
        if (standing == LivenessState.Held)
        {
            StatusChanges.Mark(tx, nodeId, NodeStatus.Types.State.Unknown, NodeMessages.Held);
        }
        else if (standing == LivenessState.Registered)
        {
            StatusChanges.Mark(tx, nodeId, NodeStatus.Types.State.Ready, "");
        }
        else if (Sessions.IsResumable(nodeId))
        {
            StatusChanges.Mark(tx, nodeId, NodeStatus.Types.State.Unknown, NodeMessages.NewLeader);
        }
    }

    private async Task MarkDownAsync(string nodeId, string message, CancellationToken ct)
    {
        try
        {
            await _writes.WriteAsync([tx => MarkDown(tx, nodeId, message)], ct);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            // The node still sends no heartbeats, so it is found again after another grace period.
            LogNotMarked(Logger, e, nodeId);
            Sessions.Expect(nodeId, Now);
        }
        catch (OperationCanceledException)
        {
            // The next leader will find it.
        }
    }

    private void MarkDown(WriteTransaction tx, string nodeId, string message)
    {
        // The node may have registered again while this was waiting.
        if (Sessions.StandingOf(nodeId) == LivenessState.Down)
        {
            StatusChanges.Mark(tx, nodeId, NodeStatus.Types.State.Down, message);
            Sessions.SetDown(nodeId, Now);
        }
    }

    [LoggerMessage(
        EventId = 5014,
        Level = LogLevel.Warning,
        Message = "most nodes became unresponsive at the same time; the managers may be partitioned from them. These nodes are UNKNOWN "
            + "and keep their tasks for up to {Seconds} s. If they are really down, run swarmctl cluster mark-down")]
    private static partial void LogHolding(ILogger logger, long seconds);

    [LoggerMessage(EventId = 5015, Level = LogLevel.Information, Message = "all unresponsive nodes have reconnected or are down")]
    private static partial void LogHoldEnded(ILogger logger);

    [LoggerMessage(
        EventId = 5016,
        Level = LogLevel.Warning,
        Message = "this manager was paused or overloaded for {Seconds} s; that time does not count toward heartbeat timeouts")]
    private static partial void LogPaused(ILogger logger, long seconds);

    [LoggerMessage(EventId = 5017, Level = LogLevel.Information, Message = "marking {Nodes} unresponsive nodes as down on request")]
    private static partial void LogReleased(ILogger logger, int nodes);
}
