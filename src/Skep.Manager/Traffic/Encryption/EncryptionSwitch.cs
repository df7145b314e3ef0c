using System.Buffers.Binary;
using System.Net;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Encryption;

/// <summary>What the leader writes next.</summary>
/// <param name="Peers">By node ID; null removes one.</param>
/// <param name="Settings">Null if they stay as they are.</param>
internal sealed record EncryptionChanges(List<(string NodeId, WireGuardPeer? Peer)> Peers, EncryptionSettings? Settings);

/// <summary>Gives nodes their addresses inside WireGuard, moves a switch to its next phase, and replaces keys. Pure.</summary>
internal static class EncryptionSwitch
{
    public const uint MinMtu = 1000;

    // Of IPv6, UDP and WireGuard.
    private const int Overhead = 80;

    public static EncryptionChanges Plan(EncryptionFacts facts, DateTimeOffset now)
    {
        if (facts.Settings is not { } settings || settings is { Enabled: false, Phase: EncryptionPhase.Off })
        {
            return new([.. facts.Peers.Keys.Select(static id => (id, (WireGuardPeer?)null))], null);
        }
        List<(string, WireGuardPeer?)> peers = AcceptKeys(facts, settings);
        EncryptionSettings next = settings.Clone();
        next.Mtu = MtuOf(facts, settings.MaxMtu);
        if (settings.RootCaDigest != (facts.Cluster.RootCa?.CaCertHash ?? ""))
        {
            (next.RootCaDigest, next.KeyRotation) = (facts.Cluster.RootCa?.CaCertHash ?? "", settings.KeyRotation + 1);
        }
        if (peers.Count == 0 && next.Equals(settings) && !Awaited(facts).Any())
        {
            if (NextPhase(facts, settings) is { } phase)
            {
                (next.Phase, next.Step) = (phase, StepAfter(settings, now));
            }
            else if (NextToRotate(facts) is { } node)
            {
                WireGuardPeer peer = facts.Peers[node.Id];
                peers.Add((node.Id, new(peer) { RetiredKey = peer.PublicKey, KeyRotation = settings.KeyRotation }));
            }
        }
        return new(peers, next.Equals(settings) ? null : next);
    }

    /// <summary>The nodes that have yet to confirm the present phase. One that is down joins in the phase of its return.</summary>
    public static IEnumerable<Node> Awaited(EncryptionFacts facts) => facts.Members.Where(node =>
        !LostTasks.IsDown(node) && !facts.HasConfirmed(node) && (facts.Settings!.Enabled || node.Supports(Feature.TrafficEncryption)));

    /// <summary>The nodes whose key is yet to be replaced.</summary>
    public static IEnumerable<Node> WithOldKey(EncryptionFacts facts) => facts.Members.Where(node =>
        facts.Peers.TryGetValue(node.Id, out WireGuardPeer? peer) && (peer.KeyRotation < facts.Settings!.KeyRotation || IsRotating(peer)));

    // By the clock, so that it also exceeds the steps that nodes have seen before a restore of the store.
    public static ulong StepAfter(EncryptionSettings? settings, DateTimeOffset now) =>
        Math.Max((settings?.Step ?? 0) + 1, (ulong)now.ToUnixTimeMilliseconds());

    /// <summary>What the node with the smallest uplink can send.</summary>
    public static uint MtuOf(EncryptionFacts facts, uint max) => (uint)Math.Clamp(
        facts.Members.Min(static node => EncryptionLabels.OfferOf(node)?.UplinkMtu - Overhead) ?? (int)max, (int)MinMtu, (int)max);

    private static bool IsRotating(WireGuardPeer peer) => peer.RetiredKey == peer.PublicKey;

    private static EncryptionPhase? NextPhase(EncryptionFacts facts, EncryptionSettings settings) => settings switch
    {
        { Enabled: true, Phase: < EncryptionPhase.Require } => settings.Phase + 1,
        { Enabled: true } => null,

        // The scheduler may have placed a task just before its node left the last phase.
        _ => facts.FindEncryptedNetworkInUse() is null ? settings.Phase - 1 : null,
    };

    // One at a time, because each costs a short gap.
    private static Node? NextToRotate(EncryptionFacts facts)
    {
        Node[] due = [.. WithOldKey(facts).Where(static node => EncryptionLabels.OfferOf(node) is not null)];
        return facts.Disconnected.Any() || Array.Exists(due, node => IsRotating(facts.Peers[node.Id])) ? null : due.FirstOrDefault();
    }

    private static List<(string, WireGuardPeer?)> AcceptKeys(EncryptionFacts facts, EncryptionSettings settings)
    {
        var subnet = IPNetwork.Parse(settings.Subnet);
        HashSet<string> nodes = [.. facts.Nodes.Select(static node => node.Id)];
        List<(string, WireGuardPeer?)> changes = [.. facts.Peers.Keys.Except(nodes).Select(static id => (id, (WireGuardPeer?)null))];
        HashSet<string> keys = [.. facts.Peers.Values.Select(static peer => peer.PublicKey)];
        using IEnumerator<string> free = AddressesOf(subnet).Except(facts.Peers.Values.Select(static peer => peer.Address)).GetEnumerator();
        bool areAllConnected = !facts.Disconnected.Any();
        foreach (Node node in facts.Members)
        {
            WireGuardPeer? known = facts.Peers.GetValueOrDefault(node.Id);

            // A node that claimed another's key would receive its traffic's address, and cut it off.
            if (EncryptionLabels.OfferOf(node) is not { } offer || (offer.PublicKey != known?.PublicKey && !keys.Add(offer.PublicKey)))
            {
                continue;
            }
            WireGuardPeer peer = known?.Clone() ?? new() { KeyRotation = settings.KeyRotation };

            // A node keeps its key until it learns that the next one is accepted. Whoever missed that would be cut off.
            bool mustWait = known is not null && IsRotating(known) && !areAllConnected;
            (peer.PublicKey, peer.Port) = (mustWait ? peer.PublicKey : offer.PublicKey, (uint)offer.Port);
            if (known is null || !subnet.Contains(IPAddress.Parse(known.Address)))
            {
                peer.Address = free.MoveNext() ? free.Current : "";
            }
            if (peer.Address.Length > 0 && !peer.Equals(known))
            {
                changes.Add((node.Id, peer));
            }
        }
        return changes;
    }

    private static IEnumerable<string> AddressesOf(IPNetwork subnet)
    {
        uint first = BinaryPrimitives.ReadUInt32BigEndian(subnet.BaseAddress.GetAddressBytes());
        uint broadcast = first | (uint.MaxValue >> subnet.PrefixLength);
        for (uint address = first + 1; address < broadcast; address++)
        {
            yield return $"{address >> 24}.{(byte)(address >> 16)}.{(byte)(address >> 8)}.{(byte)address}";
        }
    }
}
