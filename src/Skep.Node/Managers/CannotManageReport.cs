using Skep.Identity;
using Skep.Identity.Files;
using Skep.Identity.Tls;
using Skep.V1;

namespace Skep.Node.Managers;

/// <summary>Reports to the managers why this node cannot become one, so that the cluster's status shows it.</summary>
internal sealed class CannotManageReport(NodeIdentitySource identity, StateDirectory state)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Best effort: reports to the first manager that responds in time. The reason is also in this node's log.</summary>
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
                // Try the next one. This node continues as a worker in any case.
            }
        }
    }

    // Shuffled, because an unresponsive manager may use up the whole timeout.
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
