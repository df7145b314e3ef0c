using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Validation;
using Skep.V1;

namespace Skep.Manager.Encryption;

/// <summary>Validates a request to change the encryption of traffic, and turns it into settings. Pure.</summary>
internal static class EncryptionRequests
{
    public const string StartOrRemove = "Start the nodes that are down, or remove them: swarmctl node rm --force NODE";

    // Reserved for benchmarks, so no provider routes it.
    private const string DefaultSubnet = "198.19.0.0/16";

    // Providers differ, and the paths between them rarely carry more than 1500 bytes.
    private const uint DefaultMaxMtu = 1420, MaxMtu = 8920;
    private const int MinPrefixLength = 8, MaxPrefixLength = 24, MaxNodesNamed = 10;

    /// <exception cref="Grpc.Core.RpcException">The request is invalid, or the cluster's state does not allow it.</exception>
    public static EncryptionSettings Apply(UpdateEncryptionRequest request, EncryptionFacts facts, DateTimeOffset now)
    {
        EncryptionSettings next = facts.Settings?.Clone() ?? new() { Subnet = DefaultSubnet, MaxMtu = DefaultMaxMtu };
        bool wasOff = next is { Enabled: false, Phase: EncryptionPhase.Off };
        if (request.Subnet.Length > 0 && ParseSubnet(request.Subnet) is var subnet && subnet != next.Subnet)
        {
            next.Subnet = wasOff ? subnet : throw Refusal.Precondition("the subnet can be changed only while encryption is off");
            CheckSubnet(IPNetwork.Parse(subnet), facts);
        }
        next.MaxMtu = request.MaxMtu switch
        {
            0 => next.MaxMtu,
            >= EncryptionSwitch.MinMtu and <= MaxMtu => request.MaxMtu,
            _ => throw Refusal.Invalid($"invalid MTU {request.MaxMtu}: expected {EncryptionSwitch.MinMtu} to {MaxMtu}"),
        };
        next.Mtu = EncryptionSwitch.MtuOf(facts, next.MaxMtu);
        if (wasOff)
        {
            next.RootCaDigest = facts.Cluster.RootCa?.CaCertHash ?? "";
        }
        if (request.HasEnabled && (request.Enabled != next.Enabled || facts.Settings is null || facts.Ahead.Count > 0))
        {
            Turn(next, request.Enabled, facts);
            next.Step = EncryptionSwitch.StepAfter(facts.Settings, now);
        }
        if (request.RotateKeys)
        {
            if (facts.Disconnected.Select(NodeNames.Of).ToList() is [_, ..] absent)
            {
                throw Refusal.Precondition($"{UserText.List(absent)} would keep the old key, and not learn the new ones. {StartOrRemove}");
            }
            next.KeyRotation += next.Enabled ? 1u : throw Refusal.Precondition("there are no keys to replace: traffic is not encrypted");
        }
        return next;
    }

    /// <summary>Refuses a network whose bridges would take the nodes' routes to each other inside WireGuard.</summary>
    public static void CheckNetwork(NetworkSpec spec, EncryptionSettings? settings, SpecErrors errors)
    {
        // The subnet is checked against all networks when encryption is turned on.
        if (settings is null or { Enabled: false, Phase: EncryptionPhase.Off })
        {
            return;
        }
        var subnet = IPNetwork.Parse(settings.Subnet);
        foreach (IPAMConfig config in spec.Ipam?.Configs ?? [])
        {
            errors.AddIf(
                Overlaps(subnet, config.Subnet),
                "ipam.configs",
                $"subnet {config.Subnet} overlaps {subnet}, which the nodes use inside WireGuard: choose another subnet");
        }
    }

    private static bool Overlaps(IPNetwork subnet, string range) =>
        IPNetwork.TryParse(range, out IPNetwork other) && (other.Contains(subnet.BaseAddress) || subnet.Contains(other.BaseAddress));

    private static void Turn(EncryptionSettings settings, bool isOn, EncryptionFacts facts)
    {
        if (isOn)
        {
            CheckSubnet(IPNetwork.Parse(settings.Subnet), facts);
            CheckNodes(facts);
        }
        else if (facts.FindEncryptedNetworkInUse() is { } network)
        {
            throw Refusal.Precondition(
                $"network {network} is encrypted and has tasks. Remove its services, and the nodes that are down with its tasks, first");
        }

        // After a restore, the nodes continue from where they are, so that none falls back to plain text on the way.
        EncryptionPhase reached =
            facts.Ahead.Max(static node => (EncryptionPhase?)EncryptionLabels.AppliedBy(node).Phase) ?? settings.Phase;
        (settings.Enabled, settings.Phase) = (isOn, isOn && reached == EncryptionPhase.Off ? EncryptionPhase.Prepare : reached);
    }

    private static void CheckNodes(EncryptionFacts facts)
    {
        string[] unable =
        [
            .. from node in facts.Members
               let why = LostTasks.IsDown(node) ? null : EncryptionFacts.WhyUnable(node)
               where why is not null
               select $"\n  {NodeNames.Of(node)}: {why}",
        ];
        if (unable.Length > 0)
        {
            throw Refusal.Precondition(
                $"{UserText.Count(unable.Length, "node")} cannot encrypt:{string.Concat(unable.Take(MaxNodesNamed))}");
        }
    }

    private static string ParseSubnet(string text) => IPNetwork.TryParse(text, out IPNetwork subnet)
        && subnet is { BaseAddress.AddressFamily: AddressFamily.InterNetwork, PrefixLength: >= MinPrefixLength and <= MaxPrefixLength }
        && subnet.BaseAddress.GetAddressBytes() is not ([0 or 127 or >= 224, ..] or [169, 254, ..])
            ? $"{subnet}"
            : throw Refusal.Invalid(
                $"invalid subnet {UserText.Quote(UserText.Short(text))}: expected an unused IPv4 subnet from /{MinPrefixLength} to "
                + $"/{MaxPrefixLength}, such as {DefaultSubnet}");

    private static void CheckSubnet(IPNetwork subnet, EncryptionFacts facts)
    {
        IEnumerable<string> pools = facts.Cluster.DefaultAddressPool.DefaultIfEmpty("10.0.0.0/8");
        IEnumerable<(string Range, string Owner)> used =
        [
            .. pools.Select(static pool => (pool, $"the address pool {pool}")),
            .. from network in facts.Networks
               from config in network.Ipam?.Configs ?? []
               select (config.Subnet, $"network {network.Spec?.Annotations?.Name}"),
            .. from node in facts.Nodes
               from address in Allocation.NodeAddresses.Of(node)
               select ($"{address}/32", $"the address {address} of node {NodeNames.Of(node)}"),
        ];
        foreach ((string range, string owner) in used)
        {
            if (Overlaps(subnet, range))
            {
                throw Refusal.Precondition($"the subnet {subnet} for WireGuard overlaps {owner}; choose another with --encryption-subnet");
            }
        }
    }
}
