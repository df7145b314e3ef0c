using static Docker.Swarmkit.V1.PortConfig.Types;

namespace Skep.Manager.Allocation;

/// <summary>
/// The published ports of all services. An ingress port belongs to one service on all nodes. If a service does not specify a port, it gets
/// one from 30000 to 32767 that is free for every protocol (range: moby/swarmkit manager/allocator/cnmallocator/portallocator.go). Pure.
/// </summary>
internal sealed class PortTable
{
    /// <summary>The first port that is assigned automatically.</summary>
    public const uint FirstDynamic = 30_000;

    /// <summary>The last port that is assigned automatically.</summary>
    public const uint LastDynamic = 32_767;

    private readonly Dictionary<(Protocol Protocol, uint Port), string> _holders = [];
    private readonly Dictionary<uint, int> _uses = [];
    private readonly Dictionary<string, List<(Protocol Protocol, uint Port)>> _ingressOf = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<uint>> _hostOf = new(StringComparer.Ordinal);
    private uint _next = FirstDynamic;

    /// <summary>The service that has an ingress port, or null.</summary>
    public string? HolderOf(Protocol protocol, uint port) => _holders.GetValueOrDefault((protocol, port));

    /// <summary>Reserves an ingress port for a service.</summary>
    /// <returns>False if another service has the port, or this service has it already.</returns>
    public bool TryTake(string serviceId, Protocol protocol, uint port)
    {
        if (!_holders.TryAdd((protocol, port), serviceId))
        {
            return false;
        }
        Count(port, 1);
        ListOf(_ingressOf, serviceId).Add((protocol, port));
        if (port == _next)
        {
            Advance();
        }
        return true;
    }

    /// <summary>Reserves a free port. Ports are assigned in ascending order, so that a released port is not reused immediately.</summary>
    /// <returns>Null if no port is free.</returns>
    public uint? TakeDynamic(string serviceId, Protocol protocol)
    {
        for (uint tried = 0; tried <= LastDynamic - FirstDynamic; tried++)
        {
            uint port = _next;
            Advance();
            if (!_uses.ContainsKey(port) && TryTake(serviceId, protocol, port))
            {
                return port;
            }
        }
        return null;
    }

    /// <summary>
    /// Records that a service publishes a port in host mode, so that it is not assigned to another service as an ingress port.
    /// </summary>
    public void NoteHostPort(string serviceId, uint port)
    {
        Count(port, 1);
        ListOf(_hostOf, serviceId).Add(port);
    }

    /// <summary>Releases all ports of a service.</summary>
    public bool Free(string serviceId)
    {
        bool any = false;
        if (_ingressOf.Remove(serviceId, out List<(Protocol Protocol, uint Port)>? ingress))
        {
            any = ingress.Count > 0;
            foreach ((Protocol Protocol, uint Port) port in ingress)
            {
                _holders.Remove(port);
                Count(port.Port, -1);
            }
        }
        if (_hostOf.Remove(serviceId, out List<uint>? host))
        {
            foreach (uint port in host)
            {
                Count(port, -1);
            }
        }
        return any;
    }

    private static List<T> ListOf<T>(Dictionary<string, List<T>> lists, string serviceId)
    {
        if (!lists.TryGetValue(serviceId, out List<T>? list))
        {
            lists[serviceId] = list = [];
        }
        return list;
    }

    private void Count(uint port, int by)
    {
        int count = _uses.GetValueOrDefault(port) + by;
        if (count == 0)
        {
            _uses.Remove(port);
        }
        else
        {
            _uses[port] = count;
        }
    }

    private void Advance() => _next = _next == LastDynamic ? FirstDynamic : _next + 1;
}
