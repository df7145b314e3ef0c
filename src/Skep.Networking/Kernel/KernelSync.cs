using Skep.Networking.Model;
using Skep.Networking.Wanted;

namespace Skep.Networking.Kernel;

/// <summary>Makes the kernel match the wanted state. One call at a time.</summary>
internal sealed class KernelSync(string nodeId)
{
    private FirewallSync _firewall = new();
    private LinkSync _links = new();
    private UplinkGuard _uplinks = new();

    // Null until it is known whether an earlier run has left its state.
    private bool? _isInstalled;
    private bool _needsUdpSweep, _needsSweep;

    /// <summary>Whether the kernel contains nothing of this node, so that there is nothing to check.</summary>
    public bool IsClean => _isInstalled == false;

    public bool IsReady(string tunnel) => _firewall.IsApplied && _links.IsReady(tunnel);

    /// <summary>Forgets what was applied, so that the next call compares and writes everything.</summary>
    public void Reset() => (_firewall, _links, _uplinks) = (new(), new(), new());

    /// <summary>Removes all links, routes and rules, whichever daemon installed them.</summary>
    /// <exception cref="IOException">A request or command failed.</exception>
    public static async Task RemoveAllAsync()
    {
        // The firewall guards the tunnels, so it goes last.
        UplinkGuard.RemoveAll();
        LinkSync.Remove();
        await FirewallSync.RemoveAsync();
        Conntrack.Where(udp: true, static flow => (flow.Mark & Marks.AnyMask) == Marks.Allowed).ForEach(Conntrack.Delete);
    }

    /// <param name="checkLinks">The engine may have created a bridge or a container.</param>
    /// <param name="verify">Compares everything with the kernel, and repairs it.</param>
    public async Task<SyncReport> ApplyAsync(Claims wanted, Changes changes, HostFacts host, bool checkLinks, bool verify)
    {
        var report = new SyncReport();
        if (!wanted.Contains(new Demand(IPv6: false)))
        {
            await UninstallAsync(hasDataPath: wanted.All<Tunnel>().Any(), report);
            return report;
        }
        _isInstalled = true;
        try
        {
            await (wanted.All<Tunnel>().Any(static t => t.Network is not null) ? Host.LoadBridgeFilterAsync() : Task.CompletedTask);
        }
        catch (IOException e)
        {
            report.Fail("load the kernel module br_netfilter, which virtual IPs need", e);
        }

        // No tunnel opens before the firewall guards it. From then on, the path to a backend exists before connections are sent there.
        bool isGuarded = _firewall.IsApplied;
        if (isGuarded)
        {
            _links.Apply(wanted, changes, checkLinks, verify, report);
        }
        _uplinks.RemoveUnwanted(wanted, changes, report);
        bool wasRewritten = await _firewall.ApplyAsync(wanted, changes, verify, report);
        if (_firewall.IsApplied)
        {
            _uplinks.Install(wanted, changes, rewrite: verify || wasRewritten, report);
        }
        if (!isGuarded)
        {
            _links = new();
            if (_firewall.IsApplied)
            {
                _links.Apply(wanted, changes, checkLinks, verify, report);
            }
        }

        // A UDP flow must move before its task stops. TCP connections can wait for the next check; a busy machine has very many.
        _needsSweep |= wasRewritten || changes.Removed.Exists(static o => o is FlowTarget);
        _needsUdpSweep |= wasRewritten || changes.Removed.Exists(static o => o is FlowTarget)
            || changes.Added.Exists(static o => o is VipBackend or CapturedPort);
        if (_firewall.IsApplied)
        {
            _needsUdpSweep = _needsUdpSweep && !await SweepAsync(udp: true, new(wanted, host), report);
            _needsSweep = _needsSweep && !(verify && await SweepAsync(udp: false, new(wanted, host), report));
        }
        return report;
    }

    // Deletes the stale connections, and returns whether it succeeded.
    private static async Task<bool> SweepAsync(bool udp, StaleFlows flows, SyncReport report)
    {
        List<ConntrackEntry> stale = [];
        if (!report.Try("list the tracked connections", () => stale = Conntrack.Where(udp, flows.IsStale)))
        {
            return false;
        }
        try
        {
            if (MovedFlows.Select(stale, static entry => entry.Flow).ToList() is [_, ..] moved)
            {
                // The element of a replaced copy must go with it: the flow may return to that target.
                Flow[] replaced = [.. moved.Select(static e => Conntrack.Copy(e, MovedFlows.Zone, MovedFlows.CopyTimeout)).OfType<Flow>()];
                await Nftables.RunAsync(NftScript.Replace(
                    [.. replaced.Select(MovedFlows.ElementOf)], moved.Select(static entry => MovedFlows.ElementOf(entry.Flow))));
            }
        }
        catch (IOException e)
        {
            report.Fail("keep the responses of UDP flows that move to another task", e);
        }
        return report.Try("delete stale connections", () => stale.ForEach(Conntrack.Delete));
    }

    private async Task UninstallAsync(bool hasDataPath, SyncReport report)
    {
        Reset();
        try
        {
            // Without a data path, the state may be that of another daemon in this network namespace.
            _isInstalled ??= Links.List().TryGetValue(Reserved.TransitLink, out Link? transit)
                && (hasDataPath || transit.Mac.Equals(Addresses.TransitMacOf(nodeId)));
            if (_isInstalled == true)
            {
                await RemoveAllAsync();
                _isInstalled = false;
            }
        }
        catch (IOException e) when (_isInstalled == true || hasDataPath)
        {
            report.Fail("remove the unused links and rules", e);
        }
        catch (IOException e)
        {
            // A daemon that may not even list the links has installed none.
            report.WhyLinksUnknown = e.Message;
            _isInstalled = false;
        }
    }
}
