using System.IO.Pipelines;
using System.Reflection;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api.Backups;
using Skep.Store;
using Skep.Store.Backups;
using Skep.V1;

namespace Skep.Manager.Backups;

/// <summary>Streams the cluster's state as an encrypted file, with back-pressure: only a few chunks are buffered.</summary>
/// <param name="nodeId">The manager that takes the backup.</param>
internal sealed class ClusterBackup(ClusterStore store, string nodeId, TimeProvider time)
{
    /// <summary>Produces the services' part; empty if there are no services.</summary>
    public Func<CancellationToken, Task<ServicesBackup>> Services { get; set; } = static _ => Task.FromResult(new ServicesBackup());

    private const int MaxUnsentBytes = 512 * 1024;

    private static string Version =>
        typeof(ClusterBackup).Assembly
            .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "";

    /// <summary>Writes the file.</summary>
    /// <param name="clusterId">The cluster that the backup belongs to.</param>
    /// <param name="secret">The secret that encrypts the backup.</param>
    /// <param name="send">Receives each chunk; the buffer is valid only during the call.</param>
    /// <param name="ct">Stops.</param>
    /// <exception cref="TimeoutException">A service cannot provide its current state.</exception>
    public async Task WriteAsync(
        string clusterId, ulong term, BackupSecret secret, Func<ReadOnlyMemory<byte>, Task> send, CancellationToken ct)
    {
        // A restore advances counters by the backup's age, so the time is read before any state is.
        var header = new BackupHeader
        {
            ClusterId = clusterId,
            Term = term,
            CreatedAt = Timestamp.FromDateTimeOffset(time.GetUtcNow()),
            SkepVersion = Version,
            NodeId = nodeId,
        };
        ServicesBackup services = await Services(ct);
        var pipe = new Pipe(
            new PipeOptions(
                pauseWriterThreshold: MaxUnsentBytes, resumeWriterThreshold: MaxUnsentBytes / 2, useSynchronizationContext: false));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var encrypting = Task.Run(() => Encrypt(header, services, secret, pipe.Writer, stop.Token), CancellationToken.None);
        try
        {
            while (true)
            {
                ReadResult read = await pipe.Reader.ReadAsync(ct);
                foreach (ReadOnlyMemory<byte> piece in read.Buffer)
                {
                    await send(piece);
                }
                pipe.Reader.AdvanceTo(read.Buffer.End);
                if (read.IsCompleted)
                {
                    break;
                }
            }
            await pipe.Reader.CompleteAsync();
        }
        catch (Exception e)
        {
            // Unblocks the writer, which may be waiting for buffer space.
            await stop.CancelAsync();
            await pipe.Reader.CompleteAsync(e);
            await encrypting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
        await encrypting;
    }

    private void Encrypt(BackupHeader header, ServicesBackup services, BackupSecret secret, PipeWriter output, CancellationToken ct)
    {
        try
        {
            (header.Index, Snapshot content) = StoreBackup.Capture(store);
            header.HasCoordination = services.WriteCoordination is not null;
            using Stream stream = output.AsStream(leaveOpen: true);
            using var file = BackupEncryptingStream.Create(stream, header, secret);
            if (services.WriteCoordination is { } coordination)
            {
                BackupPieces.Write(file, coordination);
            }
            StoreBackup.Write(content, file, ct);
            Google.Protobuf.MessageExtensions.WriteTo(services.Content, file);
            file.Complete();
            output.Complete();
        }
        catch (Exception e)
        {
            output.Complete(e);
        }
    }
}
