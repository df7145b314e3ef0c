using System.Net;
using Skep.Networking.Model;
using Skep.Networking.Wanted;

namespace Skep.Networking.Kernel;

/// <summary>Keeps the tunnels, their entries, and the routes and rules as wanted.</summary>
internal sealed class LinkSync
{
    private const int AddressInUse = 98, Exists = 17;

    // The tunnels that worked before the first pass. Their bridges lack the guard if an earlier release has set them up.
    private readonly HashSet<string> _adopted = [];
    private bool _isFirstPass = true;
    private Dictionary<string, Link> _tunnels = [];
    private bool _areEntriesApplied;

    /// <summary>Whether a tunnel is up, in its bridge, and has its entries.</summary>
    public bool IsReady(string tunnel) => _tunnels.ContainsKey(tunnel);

    /// <param name="checkLinks">Reads the links even if no tunnel has changed: the engine may have created a bridge or a container.</param>
    /// <param name="verify">Compares everything with the kernel.</param>
    public void Apply(Claims wanted, Changes changes, bool checkLinks, bool verify, SyncReport report)
    {
        int errors = report.Errors.Count;
        bool guardsAdopted = _adopted.Count > 0 && changes.Added.Exists(OverlayPlan.IsOfLocalAttachment);
        if (checkLinks || verify || guardsAdopted || !_areEntriesApplied
            || changes.All.Any(static o => o is Tunnel or Demand or TransitSetting or RoutingRule { Mark: 0 }))
        {
            report.Try("read the links", () => SyncLinks(wanted, verify, guardsAdopted, report));
        }
        bool wereApplied = _areEntriesApplied;
        if (wereApplied)
        {
            Change(changes.Removed, changes.Added, report);
        }
        if (verify || !wereApplied)
        {
            report.Try("read the routes and neighbors", () =>
            {
                HashSet<KernelObject> present = [.. Neighbors.List(_tunnels.Values.ToDictionary(static l => l.Index)), .. Routes.ListOwn()];
                IEnumerable<KernelObject> all = [.. wanted.All<LinkEntry>().Where(e => IsReady(e.Link)), .. wanted.All<RoutingRule>()];
                int count = Change([.. present.Where(o => !wanted.Contains(o))], [.. all.Where(o => !present.Contains(o))], report);
                if (wereApplied && count > 0)
                {
                    report.Repairs.Add($"{count} routes, rules or neighbor entries");
                }
            });
        }
        _areEntriesApplied = report.Errors.Count == errors;
    }

    /// <summary>Removes the routing rules, the bridges' filters, and all tunnels, with which their routes and entries go.</summary>
    /// <exception cref="IOException">A request failed.</exception>
    public static void Remove()
    {
        foreach (RoutingRule rule in Routes.ListOwn().OfType<RoutingRule>())
        {
            Routes.Set(rule, isPresent: false);
        }
        foreach (Link link in Links.List().Values.Where(IsTunnel))
        {
            Links.Delete(link);
        }
        foreach (Link bridge in Links.List().Values.Where(IsBridge))
        {
            LinkFilters.Remove(bridge, FilterHook.Egress);
        }
    }

    private static bool IsBridge(Link link) => link.Name.StartsWith(Reserved.BridgePrefix, StringComparison.Ordinal);

    private static bool IsTunnel(Link link) => link.Kind == "vxlan" && Reserved.IsOwnLink(link.Name);

    private static bool Matches(Link link, Tunnel tunnel) =>
        link.Vni == tunnel.Vni && (tunnel.Mac?.Equals(link.Mac) ?? true) && link.Local.Port == tunnel.Local.Port
        && (IsOverIPv4(link, tunnel)
            || link.Local.Address.Equals(tunnel.Local.Address.Equals(IPAddress.IPv6Any) ? IPAddress.Any : tunnel.Local.Address));

    // The source address can then be changed in place.
    private static bool IsOverIPv4(Link link, Tunnel tunnel) => !link.Local.Address.IsIPv6() && !tunnel.Local.Address.IsIPv6();

    private static bool HasTransitRoutes(Claims wanted)
    {
        IPNetwork[] present = [.. Routes.ListMain().Where(static r => r.Link == Reserved.TransitLink).Select(static r => r.Destination)];
        return present.Contains(Reserved.Transit4)
            && (present.Contains(Reserved.Transit6) || !wanted.Contains(new RoutingRule(IPv6: true, RoutingRule.End)));
    }

    private void SyncLinks(Claims wanted, bool verify, bool guardsAdopted, SyncReport report)
    {
        Dictionary<string, Link> links = Links.List();

        // A network has no bridge until the engine creates it.
        var tunnels = wanted.All<Tunnel>().Where(t => t.Network is null || links.ContainsKey(t.Network.Bridge))
            .ToDictionary(static t => t.Name);
        bool IsWanted(Link link) => tunnels.TryGetValue(link.Name, out Tunnel? tunnel) && Matches(link, tunnel);
        foreach (Link link in links.Values.Where(l => IsTunnel(l) && !IsWanted(l)).ToList())
        {
            report.Try($"delete the link {link.Name}", () => Links.Delete(link));
            links.Remove(link.Name);
            _tunnels.Remove(link.Name);
        }
        var ready = new Dictionary<string, Link>();
        foreach (Tunnel tunnel in tunnels.Values)
        {
            report.Try($"set up the link {tunnel.Name}", () =>
            {
                (Link link, bool wasChanged) = Ensure(tunnel, links, wanted);

                // The kernel adds the routes of an address only when the address is new.
                if (verify && tunnel.Network is null && IsReady(tunnel.Name) && !wasChanged && !HasTransitRoutes(wanted))
                {
                    Links.Delete(link);
                    links.Remove(link.Name);
                    (link, wasChanged) = Ensure(tunnel, links, wanted);
                }
                bool needsGuard = wasChanged || !IsReady(tunnel.Name) || (guardsAdopted && _adopted.Contains(tunnel.Name));
                if (_isFirstPass && !wasChanged)
                {
                    // The kernel drops a bridge's packets while it adds the qdisc. An upgrade loses none, so that waits for a new task.
                    _adopted.Add(tunnel.Name);
                }
                else if (tunnel.Network is { } network && needsGuard)
                {
                    BridgeGuard.Install(links[network.Bridge], network);
                }
                ready[tunnel.Name] = link;
                _areEntriesApplied &= !wasChanged && IsReady(tunnel.Name);
                if (wasChanged && IsReady(tunnel.Name))
                {
                    report.Repairs.Add($"the link {tunnel.Name}");
                }
            });
        }
        if (guardsAdopted)
        {
            _adopted.Clear();
        }
        (_tunnels, _isFirstPass) = (ready, false);
        EnableHairpins(links, wanted, report);
    }

    private static (Link Link, bool WasChanged) Ensure(Tunnel tunnel, Dictionary<string, Link> links, Claims wanted)
    {
        bool wasChanged = false;
        void ChangeIf(bool isNeeded, Action change)
        {
            if (isNeeded)
            {
                change();
                wasChanged = true;
            }
        }

        try
        {
            ChangeIf(!links.ContainsKey(tunnel.Name), () => Links.Create(tunnel));
            Link link = (wasChanged ? Links.List() : links).GetValueOrDefault(tunnel.Name) ?? throw new IOException("it was deleted again");
            if (IsOverIPv4(link, tunnel) && !link.Local.Equals(tunnel.Local))
            {
                Links.SetSource(link, tunnel.Local.Address);
            }
            if (tunnel.Network is { } network)
            {
                Link bridge = links[network.Bridge];
                bool isConfigured = bridge is { IsUp: true, CallsFirewall: true } && bridge.Mac.Equals(Addresses.GatewayMac);
                ChangeIf(!isConfigured, () => Links.ConfigureBridge(bridge));
                ChangeIf(link.Master != bridge.Index || link.Learns, () => Links.Attach(link, bridge));
                if (network.IsInternal)
                {
                    // Podman turns it off, but responses to routers and to the clients of published ports are forwarded.
                    Host.EnableForwarding(bridge.Name);
                }
            }

            int mtu = tunnel.Network is null ? tunnel.Mtu : Math.Max(Math.Max(tunnel.Mtu, link.Mtu), LargestMtuOn(tunnel.Network, links));
            if (!link.IsUp || link.Mtu != mtu)
            {
                Links.SetUp(link, mtu);
                wasChanged |= !link.IsUp;
            }
            if (tunnel.Network is null)
            {
                Links.AddAddress(link, Reserved.Self4, Reserved.Transit4.PrefixLength);
                if (wanted.Contains(new RoutingRule(IPv6: true, RoutingRule.End)))
                {
                    Links.AddAddress(link, Reserved.Self6, Reserved.Transit6.PrefixLength);
                }
                Host.Configure(wanted.Contains(new Demand(IPv6: true)));
                Array.ForEach(TransitSetting.All, setting => Host.Set(setting, wanted.Contains(setting)));
            }
            return (link, wasChanged);
        }
        catch (IOException e) when (e.HResult is AddressInUse or Exists)
        {
            throw new IOException(
                $"another program uses UDP port {tunnel.Local.Port}, such as a Docker Engine in swarm mode; stop it, or start swarmd with "
                + "another --data-path-port", e);
        }
    }

    // Containers keep their MTU when the uplink's is lowered. A bridge silently drops frames that exceed a port's, but a tunnel that
    // accepts them tells the sender the path's MTU by ICMP.
    private static int LargestMtuOn(OverlayNetwork network, Dictionary<string, Link> links)
    {
        Link bridge = links[network.Bridge];
        return links.Values.Where(l => l.Kind == "veth" && l.Master == bridge.Index).Select(static l => l.Mtu).DefaultIfEmpty().Max();
    }

    private static void EnableHairpins(Dictionary<string, Link> links, Claims wanted, SyncReport report)
    {
        bool publishes = wanted.All<PortBackend>().Any();
        HashSet<int> bridges =
        [
            .. from link in links.Values
               where IsBridge(link) || (publishes && link.Name is "docker0" or "podman0" or "cni-podman0")
               select link.Index,
        ];
        foreach (Link port in links.Values.Where(l => l is { Kind: "veth", Hairpins: false } && bridges.Contains(l.Master)))
        {
            report.Try($"enable hairpin mode on {port.Name}", () =>
            {
                try
                {
                    Links.EnableHairpin(port);
                }
                catch (IOException) when (Links.List().GetValueOrDefault(port.Name)?.Master != port.Master)
                {
                    // Its container has just stopped.
                }
            });
        }
    }

    // Returns the number of changes. Neighbors go before routes, and rules last, so that no packet is routed to nowhere.
    private int Change(List<KernelObject> removed, List<KernelObject> added, SyncReport report)
    {
        // A forwarding entry is replaced in one step, so that no frame is dropped in between.
        HashSet<object> replaced = [.. added.OfType<Forwarding>().Select(static entry => entry.Identity())];
        return removed.Where(o => o is not Forwarding || !replaced.Contains(o.Identity())).Count(o => Set(o, isPresent: false, report))
            + added.OrderBy(static o => o is RoutingRule ? 2 : o is ReturnRoute ? 1 : 0).Count(o => Set(o, isPresent: true, report));
    }

    private bool Set(KernelObject item, bool isPresent, SyncReport report)
    {
        Link? link = item is LinkEntry entry ? _tunnels.GetValueOrDefault(entry.Link) : null;
        Action? change = item switch
        {
            RoutingRule rule => () => Routes.Set(rule, isPresent),
            Neighbor neighbor when link is not null => () => Neighbors.Set(neighbor, link, isPresent),
            Forwarding forwarding when link is not null => () => Neighbors.Set(forwarding, link, isPresent),
            ReturnRoute route when link is not null => () => Routes.Set(route, link, isPresent),
            _ => null,
        };
        return change is not null && report.Try($"{(isPresent ? "add" : "delete")} {item}", change);
    }
}
