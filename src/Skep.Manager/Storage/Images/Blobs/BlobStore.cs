using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Linux;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>
/// Streams blobs to and from a manager's disk. Calls arrive on the sockets' threads, which must not block, so files are handled on the
/// thread pool. Errors are <see cref="RpcException"/>s.
/// </summary>
/// <param name="measure">Returns the size and the available space of a directory's file system.</param>
internal sealed class BlobStore(
    BlobDirectory files, Func<string, (long SizeBytes, long AvailableBytes)> measure, TimeProvider time, ILogger logger)
{
    // Less than this within the stall timeout is not progress.
    private const int MinProgressBytes = 64 * 1024;

    // .NET puts the errno into HResult.
    private const int ENOSPC = 28;
    private const int EDQUOT = 122;

    private static readonly TimeSpan FullDiskMemory = TimeSpan.FromMinutes(10);

    private volatile RefusedBlob? _refused;

    /// <summary>Raised when a blob is found to be corrupt.</summary>
    public event Action? CorruptionFound;

    public BlobDirectory Files => files;

    /// <summary>Whether a blob was refused recently for lack of space, has not been stored since, and would not fit now.</summary>
    public bool IsDiskFull => _refused is { } refused && time.GetElapsedTime(refused.At) < FullDiskMemory
        && !(refused.SizeBytes is { } size && HasSpaceFor(size, out _));

    public static (long SizeBytes, long AvailableBytes) MeasureDisk(string directory)
    {
        var drive = new DriveInfo(directory);
        return (drive.TotalSize, drive.AvailableFreeSpace);
    }

    /// <summary>Renews the leases of the blobs that are on disk, and returns the others.</summary>
    public Task<List<string>> LeaseAsync(IEnumerable<string> digests) =>
        Task.Run(() => digests.Where(digest => !files.TryLease(digest)).ToList());

    public Task<BlobInventory> InventoryAsync() => Task.Run(() => new BlobInventory
    {
        Digests = { files.List() },
        CorruptBlobs = (uint)files.CountCorrupt(),
        IsDiskFull = IsDiskFull,
    });

    /// <summary>Stores a blob durably, or leaves nothing behind.</summary>
    /// <param name="chunks">Its parts; the first has the size. The token ends a stalled transfer.</param>
    public async Task WriteAsync(string digest, Func<CancellationToken, IAsyncEnumerable<BlobChunk>> chunks, CancellationToken ct)
    {
        using var stall = new CancellationTokenSource(ImageLimits.StallTimeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct, stall.Token);
        (string? temporary, BlobFile? file, int progressBytes, long sizeBytes) = (null, null, 0, 0);
        try
        {
            await foreach (BlobChunk chunk in chunks(ending.Token))
            {
                await Task.Run(() => Write(chunk), ct);
                if ((progressBytes += chunk.Data.Length) >= MinProgressBytes)
                {
                    progressBytes = 0;
                    stall.CancelAfter(ImageLimits.StallTimeout);
                }
            }
            await Task.Run(Commit, ct);
            _refused = _refused?.Digest == digest ? null : _refused;
        }
        catch (Exception e) when (e is OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled }
            && stall.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            throw Error(
                StatusCode.DeadlineExceeded,
                $"the transfer of blob {digest} stalled for {GoDuration.Format(ImageLimits.StallTimeout)}: check the network and retry");
        }
        catch (InvalidDataException e)
        {
            throw Refusal.Invalid($"blob {digest} is corrupt: {e.Message}");
        }
        catch (IOException e) when (e is DiskException { IsFull: true } or { HResult: ENOSPC or EDQUOT })
        {
            // A quota may be the cause, which the disk's free space does not show.
            throw Full(digest, sizeBytes: null, e.Message);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Error(StatusCode.Unavailable, $"failed to store blob {digest}: {e.Message}");
        }
        finally
        {
            await Task.Run(CleanUp, CancellationToken.None);
        }

        void Write(BlobChunk chunk)
        {
            CheckLimits(digest, chunk);
            temporary ??= files.NewTemporaryPath();
            sizeBytes = Math.Max(sizeBytes, chunk.SizeBytes);
            if (!HasSpaceFor(chunk.Data.Length, out long reserve))
            {
                throw Full(digest, sizeBytes, $"images must leave {ByteSizes.Format(reserve)} free in {files.Root}");
            }
            (file ??= BlobFile.Create(temporary, digest, chunk.SizeBytes)).Write(chunk.Data.Span);
        }

        void Commit()
        {
            (file ?? throw new InvalidDataException("it has no data")).Complete();
            files.Commit(temporary!, digest);
        }

        void CleanUp()
        {
            file?.Dispose();
            if (temporary is not null)
            {
                File.Delete(temporary);
            }
        }
    }

    /// <summary>Reads and verifies a blob. A corrupt one ends with DataLoss before its last part, and is set aside.</summary>
    public async IAsyncEnumerable<BlobChunk> ReadAsync(string digest, [EnumeratorCancellation] CancellationToken ct)
    {
        string path = files.PathOf(digest);
        DateTime writtenAt = default;
        using BlobFile file = await Reading(() =>
        {
            writtenAt = File.GetLastWriteTimeUtc(path);
            return BlobFile.Open(path, digest);
        });
        for (long sizeBytes = file.SizeBytes; !file.IsAtEnd; sizeBytes = 0)
        {
            ByteString data = await Reading(file.Read);
            yield return new() { SizeBytes = sizeBytes, Data = data };
        }

        Task<T> Reading<T>(Func<T> read) => Task.Run(() => Read(digest, read, () => writtenAt), ct);
    }

    private static RpcException Error(StatusCode code, string message) => new(new Status(code, message));

    private static void CheckLimits(string digest, BlobChunk chunk)
    {
        if (chunk.SizeBytes is < 0 or > ImageLimits.MaxBlobBytes)
        {
            throw Refusal.Invalid(
                $"blob {digest} declares {chunk.SizeBytes} bytes: expected at most {ByteSizes.Format(ImageLimits.MaxBlobBytes)}");
        }
        if (chunk.Data.Length > ImageLimits.MaxChunkBytes)
        {
            throw Refusal.Invalid($"a message has {chunk.Data.Length} bytes of data: expected at most {ImageLimits.MaxChunkBytes}");
        }
    }

    private T Read<T>(string digest, Func<T> read, Func<DateTime> writtenAt)
    {
        try
        {
            return read();
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw Refusal.NotFound($"this manager does not have blob {digest}");
        }
        catch (Exception e) when (e is InvalidDataException or IOException { HResult: Libc.EIO })
        {
            if (files.Quarantine(digest, writtenAt()))
            {
                ImageLog.Corrupt(logger, digest, e.Message);
                CorruptionFound?.Invoke();
            }
            throw Error(StatusCode.DataLoss, $"this manager's copy of blob {digest} is corrupt: {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Error(StatusCode.Unavailable, $"failed to read blob {digest}: {e.Message}");
        }
    }

    private bool HasSpaceFor(long sizeBytes, out long reserve)
    {
        (long diskBytes, long availableBytes) = measure(files.Root);
        reserve = ImageLimits.ReserveOf(diskBytes);
        return availableBytes - sizeBytes >= reserve;
    }

    private RpcException Full(string digest, long? sizeBytes, string reason)
    {
        if (!IsDiskFull)
        {
            ImageLog.DiskFull(logger, digest, reason);
        }
        _refused = new(digest, sizeBytes, time.GetTimestamp());
        return Error(
            StatusCode.ResourceExhausted,
            $"the manager's disk is too full for blob {digest}: {reason}; free up space, or remove images with swarmctl image rm. "
            + "Uploads go to the leader, and swarmctl cluster status names the full disks");
    }

    private sealed record RefusedBlob(string Digest, long? SizeBytes, long At);
}
