using Grpc.Core;
using Skep.V1;

namespace Skep.Manager.Routing.Routers;

/// <summary>The calls of all routers to one leader, and the drains that wait for them. It has no lock, clock or I/O.</summary>
internal sealed class RouterStreams
{
    /// <summary>A router reports every 10 s. Its call ends after this time without a message.</summary>
    public static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(60);

    private readonly Dictionary<string, RouterStream> _streams = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TaskDrain> _drains = new(StringComparer.Ordinal);

    public IReadOnlyCollection<RouterStream> All => _streams.Values;

    public SiteSnapshot Sites { get; private set; } = SiteSnapshot.Empty;

    public TrafficWindow Traffic { get; } = new();

    public RouterStream? Find(string nodeId) => _streams.GetValueOrDefault(nodeId);

    /// <summary>Starts a router's call, and ends its previous one.</summary>
    public RouterStream Open(string nodeId, TimeSpan now)
    {
        var stream = new RouterStream(nodeId, now);
        Find(nodeId)?.End(new(new(StatusCode.Aborted, "this router has started another call")), stream);
        _streams[nodeId] = stream;
        stream.Ready.Set();
        return stream;
    }

    public void Close(RouterStream stream, RpcException error)
    {
        if (Find(stream.NodeId) == stream)
        {
            _streams.Remove(stream.NodeId);
        }
        stream.End(error);
    }

    public void Publish(SiteSnapshot sites)
    {
        Sites = sites;
        foreach (RouterStream stream in All)
        {
            stream.Ready.Set();
        }
    }

    /// <inheritdoc cref="RouterStream.Receive"/>
    public bool Receive(RouterStream stream, RouterMessage message, TimeSpan now)
    {
        if (message.Report is { } report && !stream.Ended.IsCompleted)
        {
            stream.Report = ReportLimits.StatusOf(report);
            Traffic.Add(stream.NodeId, report, now);
        }
        return stream.Receive(message, now);
    }

    /// <summary>Starts a task's drain, or joins the one in progress. The caller must <see cref="Leave"/> it.</summary>
    public TaskDrain Join(string taskId)
    {
        if (!_drains.TryGetValue(taskId, out TaskDrain? drain))
        {
            _drains[taskId] = drain = new(taskId);
            foreach (RouterStream stream in All)
            {
                stream.Await(drain);
            }
            drain.Start();
        }
        drain.Callers++;
        return drain;
    }

    public void Leave(TaskDrain drain)
    {
        if (--drain.Callers > 0)
        {
            return;
        }
        _drains.Remove(drain.TaskId);
        foreach (RouterStream stream in All)
        {
            stream.Release(drain.TaskId, isDrained: false);
        }
    }

    /// <returns>The IDs of the routers that have started to lag.</returns>
    public List<string> Sweep(TimeSpan now)
    {
        Traffic.Expire(now);
        List<string> lagging = [.. All.Where(stream => stream.Sweep(now)).Select(static stream => stream.NodeId)];
        foreach (RouterStream silent in All.Where(stream => now - stream.HeardAt >= SilenceTimeout).ToList())
        {
            Close(silent, new(new(StatusCode.Unavailable, $"this router has sent nothing for {SilenceTimeout.TotalSeconds} s")));
        }
        return lagging;
    }
}
