using System.Buffers;
using System.Security.Cryptography;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.V1;
using ZstdSharp;

namespace Skep.Agent.Executors.Docker.Images;

/// <summary>A manager failed in the middle of a blob, so what was written is worthless. The next fetch uses another manager.</summary>
internal sealed class BrokenBlobException(string message) : Exception(message);

/// <summary>
/// Fetches and verifies the blobs of one image. It stays with one manager, chosen at random, until that fails. Its connections are its own,
/// because a slow engine would otherwise exhaust the flow-control window of the node's session.
/// </summary>
/// <param name="onFailure">Called for each failure of a manager.</param>
internal sealed class BlobFetcher(string imageDigest, IEnumerable<ImageSource> sources, Action onFailure, TimeProvider time, ILogger logger)
    : IDisposable
{
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(30);

    private readonly List<ImageSource> _sources = [.. sources];
    private readonly Dictionary<ImageSource, GrpcChannel> _channels = [];
    private readonly Dictionary<(ImageSource, string Digest), string> _failures = [];
    private readonly byte[] _plain = new byte[128 * 1024];

    /// <summary>Writes the uncompressed content of a blob, and returns only if it matches the digest.</summary>
    /// <param name="begin">Called with the size, before the first byte.</param>
    /// <exception cref="BrokenBlobException">A manager failed after <paramref name="begin"/>.</exception>
    /// <exception cref="TaskTemporaryException">All managers have failed for this blob.</exception>
    public async Task CopyAsync(string digest, long maxBytes, Func<long, Task> begin, Stream destination, CancellationToken ct)
    {
        foreach (ImageSource source in _sources.Where(source => !_failures.ContainsKey((source, digest))).ToList())
        {
            bool hasBegun = false;
            string? failure = await TryCopyAsync(source, digest, maxBytes, Begin, destination, ct);
            if (failure is null)
            {
                return;
            }

            _failures[(source, digest)] = $"{source.Address}: {failure}";
            _sources.Remove(source);
            _sources.Add(source);
            onFailure();
            ImageLog.FetchFailed(logger, digest, source.Address, failure);
            if (hasBegun && _sources.Any(other => !_failures.ContainsKey((other, digest))))
            {
                throw new BrokenBlobException($"blob {digest} from {source.Address}: {failure}");
            }

            Task Begin(long size)
            {
                hasBegun = true;
                return begin(size);
            }
        }

        throw new TaskTemporaryException(_sources.Count == 0
            ? "this node knows no manager"
            : $"no manager provides blob {digest}: {string.Join("; ", _sources.Select(s => _failures[(s, digest)]).Order())}");
    }

    public void Dispose()
    {
        foreach (GrpcChannel channel in _channels.Values)
        {
            channel.Dispose();
        }
    }

    // Returns why the manager has failed; null if it has not.
    private async Task<string?> TryCopyAsync(
        ImageSource source, string digest, long maxBytes, Func<long, Task> begin, Stream destination, CancellationToken ct)
    {
        using var timer = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var decompressor = new Decompressor();
        try
        {
            GrpcChannel channel = _channels.GetValueOrDefault(source) ?? (_channels[source] = source.Open());
            using AsyncServerStreamingCall<BlobChunk> call = new ImageBlobs.ImageBlobsClient(channel).Fetch(
                new() { ImageDigest = imageDigest, Digest = digest }, cancellationToken: either.Token);
            long? remaining = null;
            while (await NextAsync(call.ResponseStream))
            {
                BlobChunk chunk = call.ResponseStream.Current;
                if (remaining is null)
                {
                    if (chunk.SizeBytes < 0 || chunk.SizeBytes > maxBytes)
                    {
                        return $"it has {chunk.SizeBytes} bytes, but the limit is {maxBytes}";
                    }

                    await begin((remaining = chunk.SizeBytes).Value);
                }

                ReadOnlyMemory<byte> input = chunk.Data.Memory;
                int written;
                do
                {
                    OperationStatus status = decompressor.UnwrapStream(input.Span, _plain, out int consumed, out written);
                    input = input[consumed..];
                    if (status == OperationStatus.InvalidData || (remaining -= written) < 0)
                    {
                        return "its copy is corrupt: it does not decompress to its size";
                    }

                    hash.AppendData(_plain, 0, written);

                    // Without the token: cancelling a write would close the connection before the engine's response is read.
                    await destination.WriteAsync(_plain.AsMemory(0, written), CancellationToken.None).AsTask().WaitAsync(ct);
                }
                while (!input.IsEmpty || written == _plain.Length);
            }

            return remaining == 0 && digest == "sha256:" + Convert.ToHexStringLower(hash.GetHashAndReset())
                ? null
                : "its copy is corrupt: it does not match the digest";
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or ZstdException or FormatException)
        {
            ct.ThrowIfCancellationRequested();
            return timer.IsCancellationRequested ? $"it sent nothing for {StallTimeout.TotalSeconds} s" : e switch
            {
                RpcException { Status.DebugException: { } cause } => $"it is not reachable ({cause.GetBaseException().Message})",
                RpcException rpc => rpc.Status.Detail is { Length: > 0 } detail ? detail : rpc.StatusCode.ToString(),
                ZstdException => $"its copy is corrupt: {e.Message}",
                _ => e.Message,
            };
        }

        async Task<bool> NextAsync(IAsyncStreamReader<BlobChunk> chunks)
        {
            timer.CancelAfter(StallTimeout);
            bool hasNext = await chunks.MoveNext(either.Token);
            timer.CancelAfter(Timeout.InfiniteTimeSpan);
            return hasNext;
        }
    }
}
