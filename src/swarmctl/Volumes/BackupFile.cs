using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Api.Backups;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Files;
using ZstdSharp;
using static Swarmctl.Volumes.OperationCalls;
using Client = Skep.V1.VolumeOperations.VolumeOperationsClient;

namespace Swarmctl.Volumes;

/// <summary>A volume's backup on the user's machine. It is compressed and encrypted here, so its passphrase stays here.</summary>
internal sealed class BackupFile(Session s, string path)
{
    public const string NotUtf8 = "the passphrase is not UTF-8, so some of its characters do not count; save its file as UTF-8";

    // Tasks are stopped meanwhile.
    private const int FastestLevel = 1;

    public async Task SaveAsync(BackupVolumeRequest request, bool overwrite, CancellationToken ct)
    {
        OutputFile.CheckFree(path, overwrite);
        string passphrase = BackupFlags.Passphrase(s, isNew: true);
        var secret = BackupSecret.Passphrase(BackupSecret.HasInvalidText(passphrase) ? throw new UserException(NotUtf8) : passphrase);
        var header = new BackupHeader
        {
            Volume = request.Volume,
            IsDump = request.Command.Length > 0,
            CreatedAt = s.Now.ToTimestamp(),
            SkepVersion = SkepMark.Version,
        };
        VolumeOperation operation = null!;
        bool isRegular = false;
        await OutputFile.WriteAsync(path, OutputFile.Secret, overwrite, s.Around, async file =>
        {
            isRegular = file is FileStream;
            using var encrypted = BackupEncryptingStream.Create(file, header, secret);
            using (var compressed = new CompressionStream(encrypted, FastestLevel))
            {
                operation = await CallAsync(s, (c, options) => c.BackupAsync(request, options), ct);
                await TransferAsync(operation, token => DownloadAsync(operation.Id, compressed, token), ct);
            }
            encrypted.Complete();
        });
        if (isRegular)
        {
            await ReadAsync(() => secret, (_, content) => Task.Run(() => content.CopyTo(Stream.Null), ct));
        }
        await FinishAsync(s, operation, ct);
    }

    public Task RestoreAsync(RestoreVolumeRequest request, CancellationToken ct) => ReadAsync(
        () => BackupSecret.Passphrase(BackupFlags.Passphrase(s, isNew: false)),
        async (header, content) =>
        {
            if (header.IsDump != request.Command.Length > 0)
            {
                throw new UserException($"{path} {VolumeBackups.HowToRestore(header.IsDump)}");
            }
            VolumeOperation operation = await CallAsync(s, (c, options) => c.RestoreAsync(request, options), ct);
            await TransferAsync(operation, token => UploadAsync(operation.Id, content, token), ct);
            await FinishAsync(s, operation, ct);
        });

    private async Task ReadAsync(Func<BackupSecret> secret, Func<BackupHeader, Stream, Task> use)
    {
        try
        {
            await using Stream file = path == "-" ? s.Around.OpenInput() : File.OpenRead(path);
            using var decrypted = BackupDecryptingStream.Open(file, header => header.Volume.Length > 0 ? secret()
                : throw new BackupException("this is the backup of a cluster, not of a volume; restore it with swarmd --restore"));
            using var content = new DecompressionStream(decrypted);
            await use(decrypted.Header, content);
        }
        catch (Exception e) when (e is BackupException or ZstdException or IOException or UnauthorizedAccessException)
        {
            throw new UserException($"{path}: {e.Message}");
        }
    }

    // The transfer returns false if the managers have ended it. The operation is polled meanwhile, which also notices a frozen manager.
    private async Task TransferAsync(VolumeOperation operation, Func<CancellationToken, Task<bool>> transfer, CancellationToken ct)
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

    private async Task<bool> DownloadAsync(string id, Stream output, CancellationToken ct)
    {
        // A slow file must not block the connection that polls.
        using var connection = new ControlConnection(s.Connection.Socket, s.Around.WarnOfStale);
        using AsyncServerStreamingCall<VolumeData> call = new Client(connection.Invoker).Download(new() { Id = id }, cancellationToken: ct);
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

    // The last message follows only if the whole file has proved authentic.
    private async Task<bool> UploadAsync(string id, Stream content, CancellationToken ct)
    {
        using var connection = new ControlConnection(s.Connection.Socket, s.Around.WarnOfStale);
        using AsyncClientStreamingCall<VolumeData, UploadVolumeResponse> call =
            new Client(connection.Invoker).Upload(cancellationToken: ct);
        await call.RequestStream.WriteAsync(new() { OperationId = id }, ct);
        byte[] buffer = new byte[VolumeBackups.ChunkBytes];
        try
        {
            for (int read = -1; read != 0;)
            {
                read = content.Read(buffer);
                await call.RequestStream.WriteAsync(
                    new() { Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, read)), IsLast = read == 0 }, ct);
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
