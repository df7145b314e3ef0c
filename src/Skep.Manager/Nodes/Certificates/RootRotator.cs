using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Store;
using State = Docker.Swarmkit.V1.IssuanceStatus.Types.State;

namespace Skep.Manager.Certificates;

/// <summary>Carries out a rotation of the root CA: asks the nodes to renew their certificates, a few at a time, and completes it.</summary>
internal sealed class RootRotator(ClusterStore store, TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan StepInterval = TimeSpan.FromSeconds(1);

    private const int MaxRenewing = 30;

    // A node that takes longer is asked again, and does not hold up the others.
    private static readonly TimeSpan RenewalTimeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, long> _askedAt = [];

    public async Task StepAsync(CancellationToken ct)
    {
        if (store.Read(ClusterObject.Find)?.RootCa?.RootRotation is not { } rotation)
        {
            _askedAt.Clear();
            return;
        }
        List<Node> awaited = RootRotations.Awaited(rotation, store.CaptureLists().List<Node>());
        if (awaited.Count == 0)
        {
            await CompleteAsync(ct);
            return;
        }

        bool IsRenewing(Node node) => _askedAt.TryGetValue(node.Id, out long at) && time.GetElapsedTime(at) < RenewalTimeout;
        string[] due =
        [
            .. awaited.Where(node => node.Status?.State == NodeStatus.Types.State.Ready && !IsRenewing(node))
                .OrderBy(node => _askedAt.GetValueOrDefault(node.Id)).Take(MaxRenewing - awaited.Count(IsRenewing))
                    .Select(static n => n.Id),
        ];
        await store.BatchAsync(due, AskToRenew, ct);
        Array.ForEach(due, id => _askedAt[id] = time.GetTimestamp());
    }

    private static void AskToRenew(WriteTransaction tx, string nodeId)
    {
        if (tx.Get<Node>(nodeId) is { } stored && !CertificateStates.IsWanted(stored) && stored.Certificate?.Status?.State != State.Rotate)
        {
            Node node = stored.Clone();
            (node.Certificate ??= new()).Status = new() { State = State.Rotate };
            tx.Update(node);
        }
    }

    private async Task CompleteAsync(CancellationToken ct)
    {
        string? digest = null;
        await store.UpdateAsync(
            tx =>
            {
                // A node may have joined, or another rotation may have begun.
                if (ClusterObject.Find(tx)?.Clone() is { RootCa.RootRotation: { } rotation } cluster
                    && RootRotations.Awaited(rotation, tx.List<Node>()).Count == 0)
                {
                    RootRotations.Complete(cluster);
                    tx.Update(cluster);
                    digest = cluster.RootCa.CaCertHash;
                }
            },
            ct);
        if (digest is not null)
        {
            CertificateLog.RootReplaced(logger, digest);
        }
    }
}
