using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Streams.Managers;
using Skep.Streams.Mirrors.Source;
using Skep.V1;

namespace Skep.Streams.Mirrors;

/// <summary>A manager's part of mirrors: their gRPC service, their metrics, and the loop that follows their sources.</summary>
public sealed partial class MirrorService : StreamsMirrors.StreamsMirrorsBase, IAsyncDisposable
{
    private readonly StreamsService _streams;
    private readonly MirrorOperations _operations;
    private readonly MirrorMetrics _metrics;
    private readonly MirrorLoop _loop;

    public MirrorService(StreamsService streams, TimeProvider time, ILoggerFactory logs)
    {
        ILogger logger = logs.CreateLogger<MirrorService>();
        var sync = new MirrorSync(streams, SourceConnection.OpenAsync, time, logger);
        _streams = streams;
        _operations = new MirrorOperations(streams, sync, command => AccessCommands.RunAsync(streams, command), time, logger);
        _metrics = new MirrorMetrics(sync, time);
        _loop = new MirrorLoop(() => sync.Mirrors, new Workers<MirrorSpec>(sync.RunAsync, e => LogUnexpected(logger, e)), time);
        streams.MirrorFindings = _operations.Findings;
    }

    public override Task<MirrorStatus> Create(CreateMirrorRequest request, ServerCallContext context) =>
        AsLeaderAsync(() => _operations.CreateAsync(request.Spec ?? new MirrorSpec(), request.Replace, context.CancellationToken));

    public override Task<ListMirrorsResponse> List(ListMirrorsRequest request, ServerCallContext context) =>
        AsLeaderAsync(() => Task.FromResult(new ListMirrorsResponse { Mirrors = { _operations.List() } }));

    public override Task<MirrorStatus> Promote(PromoteMirrorRequest request, ServerCallContext context) => AsLeaderAsync(
        () => request.Force ? _operations.ForceAsync(request.Name) : _operations.PromoteAsync(request.Name, context.CancellationToken));

    public override Task<MirrorStatus> Remove(RemoveMirrorRequest request, ServerCallContext context) =>
        AsLeaderAsync(() => _operations.RemoveAsync(request.Name, request.DeleteTopics));

    public ValueTask DisposeAsync()
    {
        _metrics.Dispose();
        return _loop.DisposeAsync();
    }

    private async Task<T> AsLeaderAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return _streams.IsLeading ? await call()
                : throw new RpcException(new Status(StatusCode.Unavailable, "this manager is not the leader for streams yet: try again"));
        }
        catch (Exception e) when (MirrorSync.IsNotCommitted(e))
        {
            throw new RpcException(new Status(
                StatusCode.Unavailable, $"a change could not be committed ({e.Message}): check swarmctl streams mirror ls, and try again"));
        }
    }

    [LoggerMessage(EventId = 9704, Level = LogLevel.Error, Message = "Unexpected error while following a mirror's source; restarting")]
    private static partial void LogUnexpected(ILogger logger, Exception error);
}
