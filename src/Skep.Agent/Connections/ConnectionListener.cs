using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Agent.Channels;
using Skep.Agent.Executors;
using Skep.Agent.Tasks;
using Skep.Networking;
using Skep.Specs;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>
/// Serves client connections to this node's tasks. Each uses its own connection to the manager, so that a client that stops reading blocks
/// neither other clients nor the node's heartbeats.
/// </summary>
internal sealed class ConnectionListener(
    Worker worker, IExecutor executor, NodeNetwork network, string directory, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private const int MaxConnections = 250;

    // Requests fail while the node does not listen, so it is back soon after an election.
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RegistryTimeout = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _free = new(MaxConnections);
    private readonly CancellationTokenSource _stopping = new();
    private readonly VolumeSessions _volumes = new(executor.Volumes, worker, Path.Combine(directory, "restic-cache"), time, logger);

    /// <inheritdoc cref="AgentOptions.Diagnose"/>
    public Func<CancellationToken, Task<DiagnosticFile[]>>? Diagnose { get; init; }

    /// <summary>
    /// Accepts requests from a manager for the duration of the session. Established connections outlive the session, because the node also
    /// registers again when only its description changes.
    /// </summary>
    /// <param name="channel">The session's channel. Requests are read immediately, so they do not block it.</param>
    /// <param name="open">Opens a channel for one connection.</param>
    /// <param name="ct">Ends with the session.</param>
    public Task RunAsync(GrpcChannel channel, Func<GrpcChannel> open, Random random, CancellationToken ct)
    {
        var listening = new ReconnectingCall("connections to tasks", time, random, logger) { MaxBackoff = MaxPause };
        return listening.RunAsync(ListenAsync, ct);

        async Task ListenAsync(Action served)
        {
            using AsyncServerStreamingCall<ConnectionRequest> call = new TaskConnections.TaskConnectionsClient(channel).Listen(
                new ListenRequest(), cancellationToken: ct);
            while (await call.ResponseStream.MoveNext(ct))
            {
                served();
                _ = ServeAsync(open, call.ResponseStream.Current);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        for (int i = 0; i < MaxConnections; i++)
        {
            await _free.WaitAsync();
        }

        _free.Dispose();
        _stopping.Dispose();
    }

    private async Task ServeAsync(Func<GrpcChannel> open, ConnectionRequest request)
    {
        // Over the limit, the request is dropped, and the manager reports a timeout.
        if (!_free.Wait(0))
        {
            ConnectionLog.TooMany(logger, request.TaskId, MaxConnections);
            return;
        }

        try
        {
            using GrpcChannel channel = open();
            using AsyncDuplexStreamingCall<TaskFrame, ClientFrame> call = new TaskConnections.TaskConnectionsClient(channel).Serve(
                cancellationToken: _stopping.Token);
            await call.RequestStream.WriteAsync(new TaskFrame { ConnectionId = request.Id }, _stopping.Token);
            using var gone = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            var client = new ClientFrames(call.ResponseStream, gone);
            await call.RequestStream.WriteAsync(new TaskFrame { End = await CarryAsync(request, client, call.RequestStream) }, gone.Token);
            await call.RequestStream.CompleteAsync();

            // Disposing the call immediately would discard frames that are still in flight.
            await client.ReadAsync(static _ => Task.CompletedTask);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or IOException or InvalidOperationException)
        {
            // The client or the manager has disconnected, or this node is stopping.
            ConnectionLog.ConnectionLost(logger, request.TaskId, e.Message);
        }
        finally
        {
            _free.Release();
        }
    }

    // The leader's requests that have one response, and concern no task. Returns null for other requests.
    private async Task<ConnectionEnd?> RespondAsync(ConnectionRequest request)
    {
        CancellationToken ct = _stopping.Token;
        try
        {
            switch (request.KindCase)
            {
                case ConnectionRequest.KindOneofCase.InspectVolume:
                    DiskVolume? found = executor.Volumes is { } volumes ? await volumes.InspectAsync(request.InspectVolume, ct) : null;
                    return new ConnectionEnd { Volume = found ?? new() { Name = request.InspectVolume } };
                case ConnectionRequest.KindOneofCase.InspectPaths when worker.Volumes?.Binds is { } binds:
                    IEnumerable<string> paths = request.InspectPaths.Paths.Select(static path => path.Path);
                    return new ConnectionEnd { Paths = new() { Paths = { await binds.InspectAsync(paths, ct) } } };
                case ConnectionRequest.KindOneofCase.ReportVolumes:
                    await (worker.Volumes?.ReportNowAsync(ct) ?? Task.CompletedTask);
                    return new ConnectionEnd();
                case ConnectionRequest.KindOneofCase.PullImage:
                    await executor.PullAsync(request.PullImage.Image, request.PullImage.RegistryAuth, ct);
                    return new ConnectionEnd();
                case ConnectionRequest.KindOneofCase.ResolveImage:
                    return await ResolveImageAsync(request.ResolveImage, ct);
                case ConnectionRequest.KindOneofCase.Diagnose when Diagnose is not null:
                    return new ConnectionEnd { Diagnostics = { await Diagnose(ct) } };
                case ConnectionRequest.KindOneofCase.RemoveVolume:
                    await (executor.Volumes?.RemoveAsync(request.RemoveVolume, ct) ?? Task.CompletedTask);

                    // A report from before the removal would make the leader expect the volume again.
                    await (worker.Volumes?.FlushAsync(ct) ?? Task.CompletedTask);
                    return new ConnectionEnd();
                default:
                    return null;
            }
        }
        catch (Exception e) when (e is TaskTemporaryException or TaskRejectedException)
        {
            return new ConnectionEnd { Error = e.Message };
        }
    }

    private async Task<ConnectionEnd> ResolveImageAsync(PullImageRequest request, CancellationToken ct)
    {
        using var timer = new CancellationTokenSource(RegistryTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        try
        {
            return new() { Digest = await executor.FindDigestAsync(request.Image, request.RegistryAuth, either.Token) ?? "" };
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return new() { Error = $"the registry did not respond within {RegistryTimeout.TotalSeconds} s", IsTimeout = true };
        }
    }

    private async Task<ConnectionEnd> CarryAsync(ConnectionRequest request, ClientFrames client, IClientStreamWriter<TaskFrame> responses)
    {
        if (await RespondAsync(request) is { } response)
        {
            return response;
        }

        if (request.Volume is { } volume)
        {
            return await _volumes.CarryAsync(volume, client, responses);
        }

        if (request.Logs is { } logs)
        {
            return await LogConnection.CarryAsync(worker, logs, client, responses, time);
        }

        TaskManager? task = worker.Managers.FirstOrDefault(m => m.Current.Id == request.TaskId);
        if (task?.Controller is not { } controller || !ConnectableTasks.Accepts(task.Current, request))
        {
            return new ConnectionEnd { ExitCode = CommandConnection.CannotRun, Error = "the task is no longer running on its node" };
        }

        try
        {
            return request.KindCase switch
            {
                ConnectionRequest.KindOneofCase.Exec => await CommandConnection.CarryAsync(controller, request.Exec, client, responses),
                ConnectionRequest.KindOneofCase.Port =>
                    await PortConnection.CarryAsync(controller, (int)request.Port.Port, request.Compress, client, responses),
                ConnectionRequest.KindOneofCase.Copy =>
                    await new CopyConnection(directory, time, _stopping.Token)
                        .CarryAsync(controller, request.Copy, request.Compress, client, responses),
                ConnectionRequest.KindOneofCase.Display =>
                    await DisplayConnection.CarryAsync(
                        worker.Displays.Find(request.TaskId), request.Display, request.Compress, client, responses),
                ConnectionRequest.KindOneofCase.Probe =>
                    await ProbeConnection.RunAsync(task.Current, controller, request.Probe, network, time, _stopping.Token),
                _ => new ConnectionEnd { Error = "this node's version does not support this kind of connection; upgrade the node" },
            };
        }
        catch (Exception e) when (e is TaskRejectedException or TaskTemporaryException)
        {
            return new ConnectionEnd { ExitCode = CommandConnection.CannotRun, Error = e.Message };
        }
    }
}
