using System.Net;
using System.Net.NetworkInformation;
using Skep.Networking.Model;
using Skep.Specs.Notations;
using Skep.V1;

namespace Skep.Networking.Wanted;

/// <summary>The wanted state of the overlay networks that local tasks are on. Pure.</summary>
internal static class OverlayPlan
{
    private const string Hairpins = "hairpin";

    /// <summary>Whether an object stands for the address of a local task on a network.</summary>
    public static bool IsOfLocalAttachment(KernelObject o) => o is Element { Set: var set } && set == $"{Hairpins}{new IPFamily(false)}";

    /// <summary>The state for a local task, including that of its networks.</summary>
    public static IEnumerable<KernelObject> OfLocalTask(NodeView view, DataPath path, string taskId)
    {
        if (!view.LocalTasks.TryGetValue(taskId, out LocalTask? task))
        {
            yield break;
        }
        if (task.UsesBuiltIns || task.NeedsGuard || task.Attachments.Count > 0 || task.Bound.Count > 0)
        {
            yield return new Demand(IPv6: false);
        }
        foreach (BoundPort port in task.Bound)
        {
            if (!port.Address.IsIPv6() && IPAddress.IsLoopback(port.Address))
            {
                yield return new Element("bound_loopback", $"{port.Address}");
            }
            if (task.Attachments.Count == 0)
            {
                yield return new Element("bound_targets", $"{Scalars.Keyword(port.Protocol)} . {port.TargetPort}");
            }
        }
        if (task is { Address: { } address, ListensOnHost: false })
        {
            yield return new LiveAddress(address);
            if (task.Attachments.Count == 0 && !address.IsIPv6())
            {
                yield return new Element("on_default_bridge", $"{address}");
            }
        }
        foreach ((OverlayNetwork network, IPAddress four, IPAddress? six) in task.Attachments)
        {
            string bridge = Ruleset.Quoted(network.Bridge);
            yield return new Demand(IPv6: network.IPv6 is not null);
            yield return new Tunnel(network.Tunnel, network.Vni, TransitPlan.LocalEnd(view, path), network.MtuOn(path), network, null);
            yield return new Element("same_bridge", $"{bridge} . {bridge}");
            yield return new Element("gateways", $"{network.IPv4.Gateway}");
            if (network.IsInternal)
            {
                yield return new Element("internal", bridge);
            }
            foreach (Subnet subnet in network.Subnets)
            {
                yield return new LiveAddress(subnet.Gateway);
            }
            foreach (IPAddress own in six is null ? [four] : (IPAddress[])[four, six])
            {
                yield return new LiveAddress(own);
                yield return new Element($"{Hairpins}{IPFamily.Of(own)}", $"{own} . {own}");
                foreach (OverlayNetwork other in task.Attachments.Select(static a => a.Network).Where(n => n != network && !n.IsInternal))
                {
                    yield return new Element($"multihomed{IPFamily.Of(own)}", $"{Ruleset.Quoted(other.Bridge)} . {own}");
                }
            }

            // The engine's proxy for these ports is a process of the host.
            foreach (PortKey port in task.Exposed)
            {
                yield return new Element("exposed", $"{four} . {port.Protocol} . {port.Port}");
                if (six is not null)
                {
                    yield return new Element("exposed6", $"{six} . {port.Protocol} . {port.Port}");
                }
            }
        }
    }

    /// <summary>The state for reaching a task of another node.</summary>
    public static IEnumerable<KernelObject> OfTask(NodeView view, string taskId)
    {
        foreach (TaskEntry task in view.EntriesOfTask.Of(taskId).Select(static e => e.Task))
        {
            IPAddress[] addresses = Addresses.Parse(task.Addresses);
            if (view.LocalNetworks.GetValueOrDefault(task.NetworkId).Network is not { } network
                || view.PeerOf(task.NodeId) is not { } peer || addresses.OfFamily(ipv6: false) is not { } four)
            {
                continue;
            }
            PhysicalAddress mac = Addresses.MacOf(four);
            yield return new Forwarding(network.Tunnel, mac, peer.Endpoint);
            yield return new Forwarding(network.Tunnel, mac, null);
            foreach (IPAddress address in addresses)
            {
                yield return new Neighbor(network.Tunnel, address, mac);
                yield return new LiveAddress(address);
            }
        }
    }

    /// <summary>The state of a service's virtual IPs on one network.</summary>
    public static IEnumerable<KernelObject> OfService(NodeView view, (string Network, string Service) key, Slots slots)
    {
        if (view.LocalNetworks.GetValueOrDefault(key.Network).Network is not { } network
            || !view.Services.TryGetValue(key, out ServiceEntry? service))
        {
            yield break;
        }
        IPAddress[] tasks = Addresses.Parse(view.TasksOfService.Of(key)
            .Where(t => view.IsServing(t) && (t.NodeId == view.NodeId || view.PeerOf(t.NodeId) is not null))
            .SelectMany(static t => t.Addresses));
        foreach (IPAddress vip in Addresses.Parse(service.VirtualIps).DistinctBy(static a => a.AddressFamily))
        {
            var family = IPFamily.Of(vip);
            IPAddress[] backends = [.. tasks.Where(a => a.AddressFamily == vip.AddressFamily)];
            Chain? pick = backends.Length > 0 ? Ruleset.PickBackend(family, backends.Length) : null;

            // Containers send the packets for a virtual IP to their own node, which translates them.
            yield return new Neighbor(network.Tunnel, vip, Addresses.GatewayMac);
            yield return new Element($"vips{family}", $"{Ruleset.Quoted(network.Bridge)} . {vip}", $"goto {pick?.Name ?? "no_backend"}");
            if (pick is not null)
            {
                yield return pick;
            }
            foreach ((int slot, string backend) in slots.Arrange($"{family}", backends.Select(static a => $"{a}")).Index())
            {
                yield return new Element($"backends{family}", Ruleset.Slot(vip, slot), backend);
            }
            foreach (IPAddress backend in backends)
            {
                yield return new VipBackend(vip, backend);
            }
        }
    }
}
