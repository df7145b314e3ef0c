using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Skep.Manager.Certificates;
using Skep.V1;

namespace Skep.Manager.Health;

/// <summary>Reports workers that cannot connect because their certificate has expired.</summary>
internal static class ExpiredNodes
{
    // Parsing is slow, and the console lists all nodes every few seconds. Stored objects never change.
    private static readonly ConditionalWeakTable<Node, StrongBox<DateTime?>> Expiries = [];

    /// <summary>Returns the finding; null for other nodes, and for managers, which renew their certificates themselves.</summary>
    public static CheckFinding? FindingOf(Node node, DateTimeOffset now) =>
        node.Status?.State != NodeStatus.Types.State.Ready && node.Certificate?.Role == NodeRole.Worker
        && Expiries.GetValue(node, ExpiryOf).Value is { } expiry && expiry <= now
            ? new CheckFinding
            {
                Name = "certificate",
                Level = CheckFinding.Types.Level.Error,
                Text = $"its certificate expired at {expiry:u}. To renew it, restart swarmd there with --join-addr and --join-token, "
                    + "and keep its state directory. A Docker Engine must leave the swarm and join again",
            }
            : null;

    private static StrongBox<DateTime?> ExpiryOf(Node node)
    {
        using X509Certificate2? issued = CertificateStates.Issued(node);
        return new(issued?.NotAfter.ToUniversalTime());
    }
}
