using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Images;

/// <summary>The periodic work on a manager's own blobs.</summary>
internal sealed class BlobUpkeep(ClusterStore store, BlobStore blobs, IImagePeers peers, TimeProvider time, ILogger logger)
{
    private const long ScrubBytesPerSecond = 16 << 20;
    private const int ScrubBytesPerPause = 1 << 20;

    /// <summary>Deletes the blobs that nothing needs. A store that may lag decides nothing.</summary>
    public async Task SweepAsync(CancellationToken ct)
    {
        long asOf = time.GetTimestamp();
        if (Directory.Exists(blobs.Files.Root) && await peers.TryCatchUpAsync(ct)
            && await Task.Run(() => blobs.Files.Sweep(StoredImages.AllBlobs(store.CaptureLists()), asOf), ct) is > 0 and int deleted)
        {
            ImageLog.Swept(logger, deleted);
        }
    }

    /// <summary>Reads all blobs slowly, which finds the corrupt ones.</summary>
    public async Task ScrubAsync(CancellationToken ct)
    {
        await Task.Run(() => RecheckCorrupt(ct), ct);
        long unpacedBytes = 0;

        // In random order, so that a manager that restarts often still reaches all of them.
        foreach (string digest in blobs.Files.List().Shuffle())
        {
            try
            {
                await foreach (BlobChunk chunk in blobs.ReadAsync(digest, ct))
                {
                    if ((unpacedBytes += chunk.Data.Length) >= ScrubBytesPerPause)
                    {
                        await Task.Delay(TimeSpan.FromSeconds((double)unpacedBytes / ScrubBytesPerSecond), time, ct);
                        unpacedBytes = 0;
                    }
                }
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.NotFound or StatusCode.DataLoss)
            {
                // It was swept meanwhile, or reading it has reported the corruption.
            }
            catch (RpcException e)
            {
                ImageLog.NotScrubbed(logger, digest, e.Status.Detail);
            }
        }
    }

    // A transient read error also sets a blob aside, and that may be the only copy.
    private void RecheckCorrupt(CancellationToken ct)
    {
        foreach (string digest in blobs.Files.ListCorrupt())
        {
            try
            {
                blobs.Files.Reinstate(digest, ct);
                ImageLog.Reinstated(logger, digest);
            }
            catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
            {
                ImageLog.NotScrubbed(logger, digest, e.Message);
            }
        }
    }
}
