using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Skep.Manager.Certificates;
using Skep.V1;

namespace Skep.Manager.Health;

/// <summary>Reports workers that cannot connect because their certificate has expired, or was signed by a clock that was ahead.</summary>
internal static class ExpiredNodes
{
    // Parsing is slow, and the console lists all nodes every few seconds. Stored objects never change.
    private static readonly ConditionalWeakTable<Node, StrongBox<(DateTime From, DateTime Until)?>> Validities = [];

    /// <summary>Returns the finding; null for other nodes, and for managers, which renew their certificates themselves.</summary>
    public static CheckFinding? FindingOf(Node node, DateTimeOffset now) =>
        node.Status?.State != NodeStatus.Types.State.Ready && node.Certificate?.Role == NodeRole.Worker
        && Validities.GetValue(node, ValidityOf).Value is var (from, until) && (until <= now || now < from)
            ? new CheckFinding
            {
                Name = "certificate",
                Level = CheckFinding.Types.Level.Error,
                Text = $"its certificate {(now < from ? $"is not valid before {from:u}" : $"expired at {until:u}")}. To renew it, restart "
                    + "swarmd there with --join-addr and --join-token, and keep its state directory. A Docker Engine must leave the swarm "
                    + "and join again",
            }
            : null;

    private static StrongBox<(DateTime From, DateTime Until)?> ValidityOf(Node node)
    {
        using X509Certificate2? issued = CertificateStates.Issued(node);
        return new(issued is null ? null : (issued.NotBefore.ToUniversalTime(), issued.NotAfter.ToUniversalTime()));
    }
}
