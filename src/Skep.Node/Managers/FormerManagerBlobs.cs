using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Identity.Files;
using Skep.Identity.Tls;
using Skep.Linux;
using Skep.Manager.Images;
using Skep.V1;

namespace Skep.Node.Managers;

/// <summary>
/// Deletes the image blobs of a demoted manager, as soon as the leader confirms enough other copies. A manager that was
/// demoted while it was down may have the last ones, and a promotion returns them to the cluster.
/// </summary>
/// <param name="findLastCopies">Asks the leader.</param>
internal sealed partial class FormerManagerBlobs(
    BlobDirectory files, Func<BlobDigests, CancellationToken, Task<BlobDigests>> findLastCopies, TimeProvider time, ILogger logger)
{
    private const int MaxDigestsPerCall = 10_000;

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(15);

    public static string DirectoryIn(StateDirectory state) => Path.Combine(state.Root, "images");

    public static FormerManagerBlobs Of(NodeContext node)
    {
        int attempt = 0;
        return new(new(DirectoryIn(node.State), node.Time), FindLastCopiesAsync, node.Time, node.Logger<FormerManagerBlobs>());

        async Task<BlobDigests> FindLastCopiesAsync(BlobDigests digests, CancellationToken ct)
        {
            if (KnownManagers.Load(node.State) is not { Count: > 0 } managers)
            {
                throw new RpcException(new Status(StatusCode.Unavailable, "no manager is known"));
            }
            using GrpcChannel channel = ManagerChannel.As(node.Identity, managers[attempt++ % managers.Count].Address);
            return await new ImageReplicas.ImageReplicasClient(channel).FindLastCopiesAsync(
                digests, deadline: DateTime.UtcNow + CallTimeout, cancellationToken: ct);
        }
    }

    /// <summary>Returns when the directory is gone.</summary>
    public async Task DeleteAsync(CancellationToken ct)
    {
        string? logged = null;
        for (TimeSpan pause = FirstPause; await TryDeleteAsync(ct) is { } reason; pause = Backoff.Next(pause, MaxPause))
        {
            if (reason != logged)
            {
                LogKept(logger, files.Root, logged = reason);
            }
            await Task.Delay(pause, time, ct);
        }
    }

    /// <returns>Why blobs are left, or null.</returns>
    internal async Task<string?> TryDeleteAsync(CancellationToken ct)
    {
        try
        {
            foreach (string[] digests in files.List().Chunk(MaxDigestsPerCall))
            {
                BlobDigests last = await findLastCopies(new() { Digests = { digests } }, ct);
                await Task.Run(() => digests.Except(last.Digests).ToList().ForEach(files.Delete), ct);
            }
            if (files.List().Count > 0)
            {
                return "too few managers have them. Promote this node again, or push or remove the images that swarmctl image ls reports";
            }
            if (Directory.Exists(files.Root))
            {
                Directory.Delete(files.Root, recursive: true);
            }
            return null;
        }
        catch (Exception e) when (e is RpcException or IOException or UnauthorizedAccessException)
        {
            ct.ThrowIfCancellationRequested();
            return e is RpcException error ? $"the leader has not confirmed other copies: {error.Status.Detail}" : e.Message;
        }
    }

    [LoggerMessage(EventId = 8820, Level = LogLevel.Warning, Message = "This former manager keeps image blobs in {Directory}: {Reason}")]
    private static partial void LogKept(ILogger logger, string directory, string reason);
}
