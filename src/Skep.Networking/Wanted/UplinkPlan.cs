using System.Net;
using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Networking.Wanted;

/// <summary>
/// What must not leave through the machine's own links while traffic is encrypted. A task on a published port responds to the client's
/// address, so the default route takes any response that is not sent back through the tunnel. Pure.
/// </summary>
internal static class UplinkPlan
{
    private static readonly IPNetwork LinkLocal4 = IPNetwork.Parse("169.254.0.0/16");

    public static IEnumerable<KernelObject> OfHost(NodeView view, DataPath path)
    {
        if (view.Encryption != EncryptionPhase.Require)
        {
            yield break;
        }
        yield return new GuardedTunnelPort(path.Port);

        // dhcpcd gives link-local addresses to the ports of the engines' bridges, whose packets the firewall does not mark.
        IEnumerable<string> links =
            view.Host.RoutableAddresses.Where(static a => !LinkLocal4.Contains(a.Address)).Select(static a => a.Link).Append(path.Uplink);
        foreach (string link in links.Except(["lo", .. view.Host.EngineBridges]))
        {
            yield return new GuardedLink(link);
            yield return new Element("guarded_links", Ruleset.Quoted(link));
        }
        foreach ((_, IPAddress address) in view.Host.RoutableAddresses)
        {
            yield return new GuardedHost(address);
        }
    }

    /// <summary>Where the responses on a port come from, also those of tasks that are stopping.</summary>
    public static IEnumerable<KernelObject> OfPort(NodeView view, PortKey port)
    {
        // A removed port leaves the table before its tasks have ended.
        bool mayHavePeers = view.Ports.GetValueOrDefault(port) is not { Local: true };
        return view.Encryption == EncryptionPhase.Require && mayHavePeers
            ? view.LocalTasksOfPort.Of(port).SelectMany(id => OfTask(view, view.LocalTasks[id], port))
            : [];
    }

    private static IEnumerable<KernelObject> OfTask(NodeView view, LocalTask task, PortKey port)
    {
        PortKey target = port with { Port = task.Ingress[port] };
        IPAddress?[] addresses = [];
        if (task.IsOnHost || task.ListensOnHost)
        {
            // A process that is stopping may have closed its listener, and still responds on its connections.
            addresses = task.IsWithdrawn
                ? [.. view.Host.RoutableAddresses.Select(static a => a.Address)]
                : [.. IPFamily.Both.Select(family => view.Host.BoundAddress(target, family))];
            yield return new GuardedPort(target);
            if (port.IsUdp)
            {
                yield return new Element(UdpClients.Ports, $"{target.Port}");
            }
        }
        else if (task.Attachments is [var first, ..])
        {
            addresses = [first.IPv4, first.IPv6];
            foreach (Subnet subnet in first.Network.Subnets)
            {
                yield return new GuardedSubnet(subnet.Range);
            }
        }
        else if (task.Address is { } onDefaultBridge)
        {
            addresses = [onDefaultBridge];
            yield return new GuardedSubnet(onDefaultBridge.AsSubnet());
        }

        if (!port.IsUdp)
        {
            foreach (IPAddress address in addresses.OfType<IPAddress>())
            {
                yield return new Element($"guarded_listeners{IPFamily.Of(address)}", $"{address} . {target.Port}");
            }
        }
        else if (!view.Conflicts.Contains(port))
        {
            // The relay may respond for the task. Over TCP, it does so from the transit link's address.
            yield return new GuardedPort(port);
            yield return new Element(UdpClients.Ports, $"{port.Port}");
        }
    }
}
