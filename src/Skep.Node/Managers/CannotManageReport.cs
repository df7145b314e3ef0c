using Skep.Identity;
using Skep.Identity.Files;
using Skep.Identity.Tls;
using Skep.V1;

namespace Skep.Node.Managers;

/// <summary>Tells the managers what keeps this node from being one, so that it is seen where the cluster is looked at.</summary>
internal sealed class CannotManageReport(NodeIdentitySource identity, StateDirectory state)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Tells the first that answers, and nobody where none does in time: it is in this node's log all the same.</summary>
    public async Task SendAsync(string why, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(Timeout);
        foreach (KnownManager manager in Others())
        {
            try
            {
                using Grpc.Net.Client.GrpcChannel channel = ManagerChannel.As(identity, manager.Address);
                await new Skep.V1.Managers.ManagersClient(channel).CannotManageAsync(
                    new CannotManageRequest { Why = why }, cancellationToken: timeout.Token);
                return;
            }
            catch (Exception) when (!ct.IsCancellationRequested)
            {
                // The next one may be up. Whatever it is, this node goes on as a worker.
            }
        }
    }

    // In another order each time: one that does not answer may take all the patience there is.
    private KnownManager[] Others()
    {
        try
        {
            KnownManager[] others = [.. KnownManagers.Load(state).Where(m => m.NodeId != identity.Current.NodeId)];
            Random.Shared.Shuffle(others);
            return others;
        }
        catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
