using Skep.Networking.Model;
using Skep.Networking.Wanted;

namespace Skep.Networking.Kernel;

/// <summary>Keeps the <see cref="UplinkFilters"/> on the machine's own links. They stay when the daemon stops.</summary>
internal sealed class UplinkGuard
{
    // An earlier run may have left filters.
    private bool _mayHaveUnwanted = true;
    private bool _isInstalled;

    /// <exception cref="IOException">A request failed.</exception>
    public static void RemoveAll() => RemoveExcept(new Claims());

    /// <summary>Call it before the firewall stops marking a link's packets.</summary>
    public void RemoveUnwanted(Claims wanted, Changes changes, SyncReport report)
    {
        if (_mayHaveUnwanted || changes.Removed.Exists(static o => o is GuardedLink))
        {
            _mayHaveUnwanted = !report.Try("remove the filters against plain text", () => RemoveExcept(wanted));
        }
    }

    /// <summary>Call it once the firewall marks the links' packets.</summary>
    /// <param name="rewrite">Writes the filters even if nothing has changed, which repairs them.</param>
    public void Install(Claims wanted, Changes changes, bool rewrite, SyncReport report)
    {
        bool isDue = rewrite || !_isInstalled || changes.All.Any(static o => o is Guarded);
        if (isDue && wanted.All<GuardedLink>().Any())
        {
            var attempt = new SyncReport();
            attempt.Try("install the filters against plain text", () => InstallAll(wanted, attempt));
            _isInstalled = attempt.Errors.Count == 0;
            report.FilterErrors.AddRange(attempt.Errors);
        }
    }

    private static void RemoveExcept(Claims wanted)
    {
        foreach (Link link in Links.List().Values.Where(l => !Reserved.IsOwnLink(l.Name) && !wanted.Contains(new GuardedLink(l.Name))))
        {
            LinkFilters.Remove(link, FilterHook.Ingress);
            LinkFilters.Remove(link, FilterHook.Egress);
        }
    }

    private static void InstallAll(Claims wanted, SyncReport report)
    {
        Instruction[] ingress = UplinkFilters.Ingress(wanted.All<GuardedTunnelPort>().Single().Port);
        Instruction[] egress = UplinkFilters.Egress([.. wanted.All<Guarded>()]);
        HashSet<int> ingressOnly = LinkFilters.ListIngressOnly();
        foreach (Link link in Links.List().Values.Where(l => wanted.Contains(new GuardedLink(l.Name))))
        {
            report.Try($"install the filters against plain text on {link.Name}", () => InstallOn(link, ingress, egress, ingressOnly));
        }
    }

    private static void InstallOn(Link link, Instruction[] ingress, Instruction[] egress, HashSet<int> ingressOnly)
    {
        if (ingressOnly.Contains(link.Index))
        {
            throw new IOException(
                $"it has the qdisc ingress instead of clsact; run `tc qdisc del dev {link.Name} ingress`, and add its filters to clsact");
        }
        Set(link, FilterHook.Ingress, ingress);
        if (egress.Length > Bpf.MaxInstructions)
        {
            throw new IOException(
                $"the addresses and ports of this node's tasks need {egress.Length} BPF instructions, and the kernel accepts "
                + $"{Bpf.MaxInstructions}; publish consecutive ports, or move tasks with published ports to other nodes");
        }
        Set(link, FilterHook.Egress, egress);
    }

    private static void Set(Link link, FilterHook hook, Instruction[] program)
    {
        bool isSupported = LinkFilters.TrySet(link, hook, program);
        if (!isSupported)
        {
            throw new IOException("the kernel lacks the module sch_ingress or cls_bpf; install both");
        }
    }
}
