using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;
using Client = Skep.V1.ClusterImages.ClusterImagesClient;

namespace Swarmctl.Images;

/// <summary>The requests about the cluster's images, each with a timeout.</summary>
internal static class ImageCalls
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static async Task<T> CallAsync<T>(
        Session s, Func<Client, CancellationToken, AsyncUnaryCall<T>> call, CancellationToken ct, TimeSpan? timeout = null)
    {
        TimeSpan limit = timeout ?? Timeout;
        using var timer = new CancellationTokenSource(limit, s.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        try
        {
            return await call(new(s.Connection.Invoker), either.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw Stalled(limit);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException(
                "this manager or its leader does not store images. If it runs Skep 0.2.0 or earlier, upgrade all managers "
                + "(swarmctl cluster upgrade); if it is Docker Swarm, use a registry");
        }
    }

    public static async Task<IReadOnlyList<ImageRow>> ListAsync(Session s, CancellationToken ct) =>
        (await CallAsync(s, static (c, token) => c.ListAsync(new(), cancellationToken: token), ct)).Images;

    public static UserException Stalled(TimeSpan timeout) =>
        new($"the manager did not respond within {timeout.TotalSeconds} s; check it with swarmctl cluster status, and try again");
}
