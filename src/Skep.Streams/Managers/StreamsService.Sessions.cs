using System.Collections.Concurrent;
using Grpc.Core;
using Skep.Raft;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>The sessions of the brokers.</summary>
public sealed partial class StreamsService
{
    private static readonly TimeSpan InitialLevelTimeout = TimeSpan.FromSeconds(5);

    private readonly HashSet<BrokerSession> _sessions = [];

    // A broker that reconnects has two sessions for a while. This is the one that it last used.
    private readonly ConcurrentDictionary<int, BrokerSession> _latestSessions = [];
    private readonly RefusedBrokers _refused = new();

    /// <summary>Returns whether the node with an ID may register a new broker while access is closed.</summary>
    public required Func<string, bool> IsAllowedAsBroker { get; init; }

    public override async Task Serve(
        IAsyncStreamReader<BrokerMessage> requestStream, IServerStreamWriter<ManagersMessage> responseStream, ServerCallContext context)
    {
        if (_log?.Status() is not { IsReady: true })
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "this manager is not the leader for streams; try again"));
        }

        using var session = new BrokerSession(this, _time, context.CancellationToken);
        lock (_gate)
        {
            _sessions.Add(session);
        }

        try
        {
            await session.RunAsync(_nodeOf(context), requestStream, responseStream);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or NotLeaderException or ProposalLostException
            or LogFullException or ObjectDisposedException)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"the broker's session ended: {e.Message}"));
        }
        finally
        {
            lock (_gate)
            {
                _sessions.Remove(session);
            }
        }
    }

    /// <exception cref="RpcException">The broker is refused.</exception>
    internal void Admit(string nodeId, BrokerStart start)
    {
        if (new BrokerAdmission(Metadata, Coordinator).WhyRefused(nodeId, IsAllowedAsBroker(nodeId), start) is { } reason)
        {
            _refused.Add(nodeId, reason, Now);
            throw new RpcException(new Status(StatusCode.FailedPrecondition, reason));
        }

        _refused.Remove(nodeId);
    }

    internal void Connect(int broker, long epoch, BrokerSession session)
    {
        lock (_gate)
        {
            _watch.Connect(broker, epoch, session, Now);
        }
    }

    internal void Hear(int broker, long epoch, BrokerSession session)
    {
        lock (_gate)
        {
            _watch.Hear(broker, epoch, session, Now);
            _latestSessions[broker] = session;
        }
    }

    internal void Lose(int broker, long epoch, BrokerSession session)
    {
        lock (_gate)
        {
            _watch.Lose(broker, epoch, session, Now);
            _latestSessions.TryRemove(KeyValuePair.Create(broker, session));
        }
    }

    internal void Measure(int broker, long epoch, BrokerDisk disk)
    {
        Reports.Put(broker, epoch, disk);
        Rates.Note(broker, disk.HighWatermarks);
        Mover.Measure(broker, disk);
    }

    /// <summary>
    /// Call it before a broker registers. A new cluster's first broker can be faster than its manager's report of its level, and would
    /// then tell clients that compaction and transactions need an upgrade.
    /// </summary>
    internal async Task SetInitialLevelAsync(int levelOfBroker, CancellationToken ct)
    {
        TimeSpan deadline = Now + InitialLevelTimeout;
        while (Metadata.Brokers.IsEmpty && LevelOfManagers() is null && Now < deadline)
        {
            await Task.Delay(Period, _time, ct);
        }

        int level = Math.Min(levelOfBroker, StreamsLevel.Wanted(Metadata, LevelOfManagers()));
        if (Metadata.Brokers.IsEmpty && level > Metadata.Level)
        {
            await ProposeAsync(new StreamsCommand { SetLevel = level }, ct);
        }
    }

    /// <summary>Null if the broker does not respond.</summary>
    internal async Task<CopiedRecords?> CopyAsync(int broker, CopyRecords request, CancellationToken ct) =>
        _latestSessions.GetValueOrDefault(broker) is { } session ? await session.CopyAsync(request, ct) : null;

    private void EndSessions() => Array.ForEach(Sessions(), static s => s.End());

    private BrokerSession[] Sessions()
    {
        lock (_gate)
        {
            return [.. _sessions];
        }
    }
}
