using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using static Swarmctl.Volumes.OperationCalls;
using Client = Skep.V1.VolumeOperations.VolumeOperationsClient;

namespace Swarmctl.Volumes;

/// <summary>Carries the data of an operation between this machine and the leader.</summary>
internal sealed class VolumeTransfer(Session s, VolumeOperation operation)
{
    public Task DownloadAsync(Stream output, CancellationToken ct) => RunAsync(token => ReceiveAsync(output, token), ct);

    /// <param name="sent">Receives the size of each chunk.</param>
    public Task UploadAsync(Stream content, CancellationToken ct, Action<int>? sent = null) =>
        RunAsync(token => SendAsync(content, sent, token), ct);

    // The transfer returns false if the managers have ended it. The operation is polled meanwhile, which also notices a frozen manager.
    private async Task RunAsync(Func<CancellationToken, Task<bool>> transfer, CancellationToken ct)
    {
        await UntilAsync(s, operation, static o => o.State != VolumeOperation.Types.State.Queued, ct);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task<VolumeOperation> ended = UntilAsync(s, operation, static o => o.EndedAt is not null, ending.Token);
        Task<bool> transferring = Task.Run(() => transfer(ending.Token), ct);
        try
        {
            if ((await Task.WhenAny(ended, transferring) == transferring || (await ended).Error.Length == 0) && await IsCompleteAsync())
            {
                return;
            }
            throw new UserException((await ended).Error.Length > 0 ? FailureOf(await ended) : "the transfer broke off; try again");
        }
        finally
        {
            await ending.CancelAsync();
            await ((Task)Task.WhenAll(ended, transferring)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task<bool> IsCompleteAsync()
        {
            try
            {
                return await transferring;
            }
            catch (Exception e) when (e is RpcException or CallEndedException)
            {
                // The operation has the reason.
                return false;
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                // The file is at fault. When the command exits, the volume is free for the next attempt.
                await ended;
                throw;
            }
        }
    }

    private async Task<bool> ReceiveAsync(Stream output, CancellationToken ct)
    {
        // A slow file must not block the connection that polls.
        using var connection = new ControlConnection(s.Connection.Address, s.Around.WarnOfStale);
        using AsyncServerStreamingCall<VolumeData> call =
            new Client(connection.Invoker).Download(new() { Id = operation.Id }, cancellationToken: ct);
        while (await call.ResponseStream.MoveNext(ct))
        {
            output.Write(call.ResponseStream.Current.Data.Span);
            if (call.ResponseStream.Current.IsLast)
            {
                return true;
            }
        }
        return false;
    }

    // The last message follows only if all of the content could be read, and a file has proved authentic.
    private async Task<bool> SendAsync(Stream content, Action<int>? sent, CancellationToken ct)
    {
        using var connection = new ControlConnection(s.Connection.Address, s.Around.WarnOfStale);
        using AsyncClientStreamingCall<VolumeData, UploadVolumeResponse> call =
            new Client(connection.Invoker).Upload(cancellationToken: ct);
        await call.RequestStream.WriteAsync(new() { OperationId = operation.Id }, ct);
        byte[] buffer = new byte[VolumeBackups.ChunkBytes];
        try
        {
            for (int read = -1; read != 0;)
            {
                read = content.Read(buffer);
                await call.RequestStream.WriteAsync(
                    new() { Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, read)), IsLast = read == 0 }, ct);
                sent?.Invoke(read);
            }
        }
        finally
        {
            await call.RequestStream.CompleteAsync();
            await call.ResponseAsync;
        }
        return true;
    }
}
