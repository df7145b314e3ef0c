using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Agent.Channels;
using Skep.Agent.Displays;
using Skep.Agent.Endpoints;
using Skep.Agent.Tasks;
using Skep.Agent.Volumes;
using Skep.Manager.Dispatch.Assignments;
using Skep.Manager.Dispatch.Writing;
using Skep.Manager.Tests.Support;
using Skep.Manager.Volumes;
using Skep.Store;
using Skep.V1;
using TaskStatus = Docker.Swarmkit.V1.TaskStatus;

namespace Skep.Manager.Tests.Volumes;

/// <summary>The real worker of an agent on a simulated engine. Its session is a direct line to the store and the volumes service.</summary>
internal sealed class StormAgent : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-storm-").FullName;
    private readonly AgentSessions _sessions = new();
    private readonly ClusterStore _store;
    private readonly VolumesService _volumes;
    private readonly TaskStore _tasks;
    private readonly DirectoryUses _uses;
    private readonly TaskDisplays _displays;
    private readonly NodeEndpoints _endpoints;
    private readonly StatusReports _reports;
    private readonly Worker _worker;
    private CancellationTokenSource? _session;
    private AssignmentSet? _assigned;
    private ulong _assignedAt;
    private Task _applying = Task.CompletedTask;

    public StormAgent(SimulatedEngine engine, ClusterStore store, VolumesService volumes)
    {
        (Engine, _store, _volumes) = (engine, store, volumes);
        (TimeProvider time, NullLogger log) = (engine.Time, NullLogger.Instance);
        _tasks = TaskStore.Open(_directory, log);
        _uses = new(_directory, time, log);
        _displays = new(Path.Combine(_directory, "displays"), time, log);
        _endpoints = new(
            new() { Directory = _directory, NodeId = () => engine.Node, Time = time }, static () => false, new(), Describe, new(1), log);
        _reports = new(time);
        _worker = new(_tasks, engine, _reports, _displays, _endpoints, Describe, time, log)
        {
            Volumes = new(engine, _uses, _sessions, time, log),
        };

        static NodeDescription Describe() => new();
    }

    public SimulatedEngine Engine { get; }

    public bool IsConnected => _session is not null;

    /// <summary>What the agent responds when the leader asks for a directory.</summary>
    public BindSource InspectPath(string path) => _uses.Describe(Engine.InspectPath(path));

    public void Connect()
    {
        Disconnect();
        _session = new();
        CancellationToken ended = _session.Token;
        var calls = new VolumeCalls(request => Engine.Thread.RunAsync(() => Report(request, ended)));
        _ = _sessions.RunAsync(calls, ended);
        _ = _worker.Volumes!.RunAsync(calls, ended);
        _ = SendStatusesAsync(ended);
    }

    public void Disconnect()
    {
        _session?.Cancel();
        _session?.Dispose();
        (_session, _assigned) = (null, null);
        Engine.Thread.Serve();
    }

    /// <summary>Sends what has changed of the node's tasks.</summary>
    public void Assign()
    {
        if (!IsConnected || !_applying.IsCompleted || (_assigned is not null && _assignedAt == _store.Version))
        {
            return;
        }
        _applying.GetAwaiter().GetResult();
        bool isFirst = _assigned is null;
        AssignmentSet set = _assigned ??= new(Engine.Node);
        _assignedAt = _store.Read(view =>
        {
            set.Resync(view);
            return _store.Version;
        });
        if (isFirst || set.HasChanges)
        {
            AssignmentsMessage message =
                set.Take(isFirst ? AssignmentsMessage.Types.Type.Complete : AssignmentsMessage.Types.Type.Incremental);
            _applying = _worker.ApplyAsync(message.Clone(), CancellationToken.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (_session?.CancelAsync() ?? Task.CompletedTask);
        _session?.Dispose();
        await _applying;
        await _worker.DisposeAsync();
        await _endpoints.DisposeAsync();
        await _tasks.DisposeAsync();
        _displays.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private VolumeInstructions Report(VolumeReport report, CancellationToken session)
    {
        if (session.IsCancellationRequested)
        {
            throw new RpcException(new(StatusCode.Unavailable, "the session has ended"));
        }
        using var call = Call.From(Engine.Node);
        VolumeInstructions instructions = _volumes.Report(report, call).GetAwaiter().GetResult();
        return Engine.Planted == PlantedFault.StartsUnchecked ? new(instructions) { WaitReason = "" } : instructions;
    }

    private async Task SendStatusesAsync(CancellationToken session)
    {
        while (true)
        {
            IReadOnlyList<KeyValuePair<string, TaskStatus>> batch = await _reports.NextBatchAsync(session);
            await Engine.Thread.RunAsync(() =>
            {
                session.ThrowIfCancellationRequested();
                _store.BatchAsync(batch, Observe, session).GetAwaiter().GetResult();
            });
            _reports.Acknowledge(batch);
        }

        void Observe(WriteTransaction tx, KeyValuePair<string, TaskStatus> report) =>
            StatusChanges.Observe(tx, report.Key, new(Engine.Node, default), report.Value, "leader", Engine.Time.GetUtcNow());
    }

    private sealed class VolumeCalls(Func<VolumeReport, Task<VolumeInstructions>> report) : CallInvoker
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => new(
            (Task<TResponse>)(object)report((VolumeReport)(object)request),
            Task.FromResult(new Metadata()),
            static () => Status.DefaultSuccess,
            static () => [],
            static () => { });

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();
    }
}
