using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;
using ZstdSharp;

namespace Swarmctl.Images;

/// <summary>Compresses blobs and uploads them, one at a time.</summary>
internal sealed class BlobSender(Session s, PushProgress progress)
{
    private const int ChunkBytes = 256 * 1024;

    // Higher levels are slower than a local network.
    private const int Level = 1;

    private readonly byte[] _plain = new byte[ChunkBytes], _compressed = new byte[ChunkBytes];

    public async Task SendAsync(PushImageRequest image, string digest, Stream content, long sizeBytes, CancellationToken ct)
    {
        // It runs only while the manager is awaited; the engine has its own timeout.
        using var timer = new CancellationTokenSource(Timeout.InfiniteTimeSpan, s.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        using AsyncClientStreamingCall<BlobUpload, UploadBlobResponse> call =
            new ClusterImages.ClusterImagesClient(s.Connection.Invoker).Upload(cancellationToken: either.Token);
        try
        {
            try
            {
                var message = new BlobUpload { Image = image, Digest = digest, SizeBytes = sizeBytes };
                foreach (ByteString chunk in Compress(digest, content, sizeBytes))
                {
                    message.Data = chunk;
                    await TimedAsync(call.RequestStream.WriteAsync(message, either.Token));
                    message = new();
                }
                await TimedAsync(call.RequestStream.CompleteAsync());
            }
            catch (CallEndedException)
            {
                // The response has the outcome.
            }
            await TimedAsync(call.ResponseAsync);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw ImageCalls.Stalled(ImageCalls.Timeout);
        }
        progress.Sent(digest, sizeBytes);

        async Task TimedAsync(Task step)
        {
            timer.CancelAfter(ImageCalls.Timeout);
            await step;
            timer.CancelAfter(Timeout.InfiniteTimeSpan);
        }
    }

    // Each chunk is valid until the next one is requested.
    private IEnumerable<ByteString> Compress(string digest, Stream content, long sizeBytes)
    {
        using var compressor = new Compressor(Level);
        long remaining = sizeBytes;
        do
        {
            Memory<byte> input = _plain.AsMemory(0, (int)Math.Min(ChunkBytes, remaining));
            content.ReadExactly(input.Span);
            remaining -= input.Length;
            OperationStatus status;
            do
            {
                status = compressor.WrapStream(input.Span, _compressed, out int consumed, out int written, isFinalBlock: remaining == 0);
                input = input[consumed..];
                if (written > 0)
                {
                    yield return UnsafeByteOperations.UnsafeWrap(_compressed.AsMemory(0, written));
                }
            }
            while (status == OperationStatus.DestinationTooSmall);
            progress.Sending(digest, sizeBytes - remaining, sizeBytes);
        }
        while (remaining > 0);
    }
}
