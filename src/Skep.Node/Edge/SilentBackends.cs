using Skep.Api;
using Skep.Networking;
using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Node.Edge;

/// <summary>
/// The nodes whose Ethernet address the data plane cannot resolve or confirm, such as those on another VLAN. The managers still reach them,
/// so they stay in the table, but get no traffic.
/// </summary>
internal sealed class SilentBackends
{
    /// <summary>Longer than the resolution of a new backend.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    // By the data plane's description, which has the address and the port.
    private Dictionary<string, DateTimeOffset> _silentSince = [];

    public bool Any => _silentSince.Count > 0;

    /// <summary>Returns the problem, if some have been silent for the grace period.</summary>
    public IEnumerable<NetworkProblem> Update(DataPlaneStats stats, DateTimeOffset now)
    {
        // The cluster's services have no health checks, so this is the only reason that their backends can have.
        IEnumerable<string> reasons =
            from service in stats.Services
            where service.Name.StartsWith(EdgeTable.Prefix, StringComparison.Ordinal)
            from backend in service.Backends
            where backend is { State: BackendStats.Types.State.Up, Why.Length: > 0 }
            select backend.Why;
        _silentSince = reasons.Distinct().ToDictionary(static why => why, why => _silentSince.GetValueOrDefault(why, now));

        List<string> lasting = [.. _silentSince.Where(s => now - s.Value >= Grace).Select(static s => s.Key).Order(StringComparer.Ordinal)];
        if (lasting.Count == 0)
        {
            return [];
        }
        string text = $"data plane: it cannot send traffic to {UserText.Count(lasting.Count, "node")}: {lasting[0]}. "
            + "Check the link between them; see swarmctl dataplane services";
        return [new(NetworkProblemKind.DataPlane, text)];
    }
}
