using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Api.Backups;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Files;
using ZstdSharp;
using static Swarmctl.Volumes.OperationCalls;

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
                await new VolumeTransfer(s, operation).DownloadAsync(compressed, ct);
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
            if (header.Volume == VolumeBackups.Streams != (request.Volume == VolumeBackups.Streams))
            {
                string command = header.Volume == VolumeBackups.Streams ? "streams restore" : "volume restore";
                throw new UserException(
                    $"{path} is a backup of {VolumeBackups.Subject(header.Volume)}; restore it with swarmctl {command}");
            }
            if (header.IsDump != request.Command.Length > 0)
            {
                throw new UserException($"{path} {VolumeBackups.HowToRestore(header.IsDump)}");
            }
            VolumeOperation operation = await CallAsync(s, (c, options) => c.RestoreAsync(request, options), ct);
            await new VolumeTransfer(s, operation).UploadAsync(content, ct);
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
}
