using System.Net;
using Skep.Networking.Model;

namespace Skep.Networking.Wanted;

/// <summary>A connection that the kernel tracks.</summary>
/// <param name="Destination">What the client asked for.</param>
/// <param name="Source">What the client's address was translated to.</param>
/// <param name="Target">What the destination was translated to.</param>
internal sealed record Flow(
    bool IsUdp, bool HasReply, uint Mark, IPEndPoint Client, IPEndPoint Destination, IPEndPoint Source, IPEndPoint Target)
{
    public bool IsTranslated => !Destination.Equals(Target);
}

/// <summary>
/// Decides which tracked connections to delete. The kernel translates a connection once, so a UDP client would send to a task that has gone
/// for as long as it keeps sending. An established TCP connection stays until its task has ended, so that it can finish its request. Pure.
/// </summary>
internal sealed class StaleFlows(Claims wanted, HostFacts host)
{
    private readonly IPNetwork[] _subnets =
        [.. wanted.All<Tunnel>().SelectMany(static t => t.Network?.Subnets ?? []).Select(static s => s.Range)];
    private readonly HashSet<IPAddress> _own = [.. host.Addresses.Select(static a => a.Address), Reserved.Self4, Reserved.Self6];

    public bool IsStale(Flow flow)
    {
        var port = new PortKey(flow.Destination.Port, flow.IsUdp);
        IPAddress target = flow.Target.Address;
        bool isTranslated = flow.IsTranslated, isEstablished = !flow.IsUdp && flow.HasReply;
        if (flow is { IsUdp: true, HasReply: false, Mark: not Marks.Egress } && !isTranslated && IsOverlay(flow.Client.Address))
        {
            // It may have begun while its rule was missing. If not, its next packet creates the same entry again.
            return true;
        }
        if ((flow.Mark & Marks.AnyMask) != Marks.Allowed)
        {
            // It began before the port was published, and would bypass the translation.
            return flow.IsUdp && !isTranslated && _own.Contains(target) && !IPAddress.IsLoopback(target)
                && wanted.Contains(new CapturedPort(port, target.IsIPv6()));
        }
        if (HasEnded(flow.Client.Address) || HasEnded(target))
        {
            return true;
        }
        if ((flow.Mark & Marks.ViaPeerMask) == Marks.ViaPeer && RouteAddress.Range.Contains(flow.Destination.Address))
        {
            // A router's connection. Only the task's node translates its destination.
            return isTranslated && !_own.Contains(target) && !IPAddress.IsLoopback(target) && !IsLive(target);
        }
        if (flow.Mark >= Marks.Published)
        {
            bool isOnHost = _own.Contains(target);
            return isEstablished
                ? !isOnHost && !Reserved.Transit4.Contains(target) && !Reserved.Transit6.Contains(target) && !IsLive(target)
                : !wanted.Contains(new PortBackend(port, new(isOnHost ? IPFamily.Of(target).Any : target, flow.Target.Port)));
        }
        return isTranslated && !isEstablished && IsOverlay(flow.Destination.Address) && !_own.Contains(flow.Destination.Address)
            && !wanted.Contains(new VipBackend(flow.Destination.Address, target));
    }

    private bool IsOverlay(IPAddress address) => _subnets.Any(subnet => subnet.Contains(address));

    private bool IsLive(IPAddress address) => wanted.Contains(new LiveAddress(address));

    private bool HasEnded(IPAddress address) => IsOverlay(address) && !IsLive(address);
}
