using System.Net;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Problems;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Encryption;

/// <summary>Says how far the traffic between nodes is encrypted, and what is in the way. Pure.</summary>
/// <param name="findingOf">The first network problem that a node reports, by its ID; null if there is none.</param>
internal sealed class EncryptionReport(EncryptionFacts facts, Func<string, string?> findingOf)
{
    private const string Kind = "encryption", Subject = "of traffic", Page = "nodes";
    private const int MaxAwaited = 20;

    private static readonly TimeSpan SwitchTime = TimeSpan.FromMinutes(5);

    // Private, shared, local and documentation addresses.
    private static readonly IPNetwork[] NotPublic = Array.ConvertAll(
        [
            "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "198.18.0.0/15",
            "192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24", "fc00::/7", "::1/128", "2001:db8::/32",
        ],
        static (string text) => IPNetwork.Parse(text));

    public EncryptionStatus Status()
    {
        if (facts.Settings is not { } settings)
        {
            return new();
        }
        Node[] awaited = [.. EncryptionSwitch.Awaited(facts)];
        return new()
        {
            Settings = settings,
            IsComplete = awaited.Length == 0 && settings.Phase == (settings.Enabled ? EncryptionPhase.Require : EncryptionPhase.Off),
            Awaited = { awaited.OrderBy(node => WhyAwaited(node) is null).Take(MaxAwaited).Select(Describe) },
            AwaitedNodes = (uint)awaited.Length,
            KeysToRotate = (uint)EncryptionSwitch.WithOldKey(facts).Count(),
            NotCovered = { settings.Enabled ? NotCovered() : [] },
            UserspaceNodes = (uint)facts.Members.Count(static node => EncryptionLabels.OfferOf(node)?.IsUserspace == true),
        };
    }

    public IEnumerable<Problem> Problems()
    {
        if (facts.Ahead is [_, ..] ahead)
        {
            yield return New(
                ProblemSeverity.Critical,
                TimeSpan.Zero,
                $"{Names(ahead)} applied a later setting than the managers have, as after a restore, so traffic between nodes may fail",
                $"Run {OverlayNetworks.EncryptCommand}, or the same with =false");
        }
        else if (facts.Settings is null)
        {
            if (facts.Members.Count > 1 && facts.Members.Where(HasPublicAddress).ToList() is [_, ..] exposed)
            {
                yield return New(
                    ProblemSeverity.Warning,
                    alertAfter: null,
                    $"Traffic between nodes is not encrypted, and uses the public address of {Names(exposed)}",
                    $"Run {OverlayNetworks.EncryptCommand}, or the same with =false if you trust that network");
            }
        }
        else if (Status() is { IsComplete: false } status)
        {
            yield return New(ProblemSeverity.Warning, SwitchTime, SummaryOf(status), FixOf(status));
        }
        else if (EncryptionSwitch.WithOldKey(facts).Any() && facts.Disconnected.ToList() is [_, ..] absent)
        {
            yield return New(
                ProblemSeverity.Warning,
                SwitchTime,
                $"Old WireGuard keys are still in use, because their replacement waits for {Names(absent)}",
                EncryptionRequests.StartOrRemove);
        }
    }

    private static Problem New(ProblemSeverity severity, TimeSpan? alertAfter, string summary, string fix) =>
        new(Kind, "cluster", severity, alertAfter, () => new(Subject, summary, fix, Page));

    private static string Names(IEnumerable<Node> nodes) => UserText.List([.. nodes.Select(NodeNames.Of)]);

    private static bool HasPublicAddress(Node node) =>
        DataPathLabels.EndpointOf(node) is { Address: var address } && !Array.Exists(NotPublic, range => range.Contains(address));

    private static string SummaryOf(EncryptionStatus status)
    {
        string nodes = UserText.List([.. status.Awaited.Select(static node => node.Hostname)]);
        return status.Settings switch
        {
            { Enabled: true, Phase: EncryptionPhase.Require } => $"Encryption is not confirmed by {nodes}",
            _ => $"Encryption is being turned {(status.Settings.Enabled ? "on" : "off")}"
                + (nodes.Length > 0 ? $", and waits for {nodes}" : ""),
        };
    }

    private string FixOf(EncryptionStatus status)
    {
        if (status.Awaited is [var first, ..])
        {
            return $"See swarmctl cluster status, and swarmctl node why {first.Hostname}";
        }
        return !status.Settings.Enabled && facts.FindEncryptedNetworkInUse() is { } network
            ? $"Remove the services of the encrypted network {network}"
            : "Wait";
    }

    private EncryptionStatus.Types.AwaitedNode Describe(Node node) =>
        new() { NodeId = node.Id, Hostname = NodeNames.Of(node), Reason = WhyAwaited(node) ?? "" };

    private string? WhyAwaited(Node node)
    {
        if (node.Status?.State != NodeStatus.Types.State.Ready)
        {
            return "it is not connected to the managers";
        }
        return (facts.Settings!.Enabled ? EncryptionFacts.WhyUnable(node) ?? WhyKeyRefused(node) : null) ?? findingOf(node.Id);
    }

    private string? WhyKeyRefused(Node node)
    {
        string? key = EncryptionLabels.OfferOf(node)?.PublicKey;
        bool isTaken = facts.Peers.GetValueOrDefault(node.Id)?.PublicKey != key && facts.Peers.Values.Any(peer => peer.PublicKey == key);
        return isTaken
            ? "another node has its WireGuard key; delete worker/wireguard.key in its state directory, and restart swarmd"
            : null;
    }

    private IEnumerable<string> NotCovered()
    {
        (Func<Node, bool> Applies, string Text)[] kinds =
        [
            (static node => node.Description is not null && !SkepMark.IsOn(node),
                "Docker Engine workers, whose networks need --opt encrypted and whose tasks routers do not reach"),
            (static node => SkepMark.IsOn(node) && DataPathLabels.EndpointOf(node) is null,
                "nodes without a data path, which exchange no requests with the routers of others"),
            (node => LostTasks.IsDown(node) && DataPathLabels.EndpointOf(node) is not null && !facts.HasConfirmed(node),
                "nodes that are down, and have not confirmed it"),
        ];
        foreach ((Func<Node, bool> applies, string text) in kinds)
        {
            if (facts.Nodes.Where(applies).ToList() is [_, ..] nodes)
            {
                yield return $"{text}: {Names(nodes)}";
            }
        }
        yield return "connections of clients, of a layer 4 data plane, and of tasks on the host's network";
    }
}
