using System.Runtime.CompilerServices;
using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Balancing.Flows;
using Skep.DataPlane.Balancing.Hashing;
using Skep.DataPlane.Packets;
using Skep.DataPlane.Telemetry;

namespace Skep.DataPlane.Balancing.Pipeline;

/// <summary>Finds the backend of a flow, and updates the flow's state from its packets.</summary>
internal sealed class FlowSteering(FlowTable flows, PeerFlows peers, ClientRegister? clients)
{
    private const int OtherChoices = 16;

    /// <summary>Returns the backend for a client's packet. For a new flow, it chooses one and remembers it if there is space.</summary>
    /// <param name="peer">The worker that knows the flow, if it is another one.</param>
    /// <returns>Null if no backend accepts the flow, or another worker knows it.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public Backend? Steer(
        BalancerTable table,
        Service service,
        in FlowKey key,
        ulong hash,
        TcpFlags flags,
        int port,
        MacAddress client,
        uint nowMs,
        out int peer)
    {
        peer = PeerFlows.Nobody;
        ref FlowEntry entry = ref flows.Find(key, hash, nowMs);
        bool opens = (flags & (TcpFlags.Syn | TcpFlags.Ack | TcpFlags.Rst)) == TcpFlags.Syn;
        Backend? backend;
        if (Unsafe.IsNullRef(ref entry))
        {
            // No worker can know a connection that is just being opened. A fragmented datagram may have reached another worker than the
            // flow's other packets.
            peer = opens ? PeerFlows.Nobody : peers.Find(key, hash);
            backend = peer == PeerFlows.Nobody ? Choose(table, service, hash) : null;
            if (backend is null || (flags & TcpFlags.Rst) != 0)
            {
                return backend;
            }
            entry = ref flows.Insert(key, hash, backend, nowMs);
            if (Unsafe.IsNullRef(ref entry))
            {
                return backend;
            }
            if (service.Protocol == IpProtocol.Udp)
            {
                SeeFlow(service, key);
            }
        }
        else
        {
            backend = table.BackendAt(entry.Slot, entry.Generation);
            bool reused = opens && entry.State == FlowState.Closing;
            if (backend is null || backend.IsDown || reused)
            {
                backend = Choose(table, service, hash);
                if (backend is null)
                {
                    return null;
                }
                flows.Move(ref entry, backend);
                entry.Fins = FinSeen.None;
                flows.SetState(ref entry, FlowState.Embryonic);
            }
            else
            {
                SeeClient(ref entry, service, flags);
            }
            entry.LastSeenMs = nowMs;
        }
        entry.ClientMac = client.Value;
        entry.ClientPortIndex = (byte)port;
        return backend;
    }

    /// <summary>Finds the backend of a flow without changing its state, for ICMP errors.</summary>
    public Backend? Peek(BalancerTable table, Service service, in FlowKey key, ulong hash, uint nowMs, out int peer)
    {
        peer = PeerFlows.Nobody;
        ref FlowEntry entry = ref flows.Find(key, hash, nowMs);
        if (!Unsafe.IsNullRef(ref entry))
        {
            return table.BackendAt(entry.Slot, entry.Generation);
        }
        peer = peers.Find(key, hash);
        return peer == PeerFlows.Nobody ? Choose(table, service, hash) : null;
    }

    /// <summary>Finds the worker that seems to know the flow of a reply, after <see cref="FindReturn"/> has not found it here.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public int FindPeer(BalancerTable table, Service[] candidates, IpAddr client, ushort clientPort)
    {
        int peer = PeerFlows.Nobody;
        for (int i = 0; i < candidates.Length && peer == PeerFlows.Nobody; i++)
        {
            var key = new FlowKey(client, candidates[i].Address, clientPort, candidates[i].Port, candidates[i].Protocol);
            peer = peers.Find(key, key.Hash(table.HashSeed));
        }
        return peer;
    }

    /// <summary>Finds the service and the flow, if it is remembered, for a reply of a backend.</summary>
    public ref FlowEntry FindReturn(
        BalancerTable table,
        Service[] candidates,
        IpAddr client,
        ushort clientPort,
        IpAddr backend,
        ushort backendPort,
        uint nowMs,
        out Service service)
    {
        for (int i = 0; i < candidates.Length; i++)
        {
            service = candidates[i];
            var key = new FlowKey(client, service.Address, clientPort, service.Port, service.Protocol);
            ref FlowEntry entry = ref flows.Find(key, key.Hash(table.HashSeed), nowMs);
            if (!Unsafe.IsNullRef(ref entry) && table.BackendAt(entry.Slot, entry.Generation) is { } b
                && b.Address == backend && b.Port == backendPort)
            {
                return ref entry;
            }
        }
        service = candidates.Length == 1 ? candidates[0] : LikelyService(table, candidates, client, clientPort, backend, backendPort);
        return ref Unsafe.NullRef<FlowEntry>();
    }

    // If several services share a backend's port, this chooses the first one whose hash leads the client to this backend. With several
    // backends, this is rarely the wrong one.
    private static Service LikelyService(
        BalancerTable table, Service[] candidates, IpAddr client, ushort clientPort, IpAddr backend, ushort backendPort)
    {
        foreach (Service candidate in candidates)
        {
            var key = new FlowKey(client, candidate.Address, clientPort, candidate.Port, candidate.Protocol);
            if (Choose(table, candidate, key.Hash(table.HashSeed)) is { } chosen && chosen.Address == backend && chosen.Port == backendPort)
            {
                return candidate;
            }
        }
        return candidates[0];
    }

    /// <summary>Updates a flow's state from a packet of the server.</summary>
    public void SeeServer(ref FlowEntry entry, TcpFlags flags, uint nowMs)
    {
        if (entry.State == FlowState.Embryonic)
        {
            // The client has sent only one packet, which may be forged, so replies do not extend the flow's lifetime.
            return;
        }
        entry.LastSeenMs = nowMs;
        if ((flags & TcpFlags.Fin) != 0)
        {
            entry.Fins |= FinSeen.Server;
        }
        if ((flags & TcpFlags.Rst) != 0 || entry.Fins == (FinSeen.Client | FinSeen.Server))
        {
            flows.SetState(ref entry, FlowState.Closing);
        }
    }

    private void SeeClient(ref FlowEntry entry, Service service, TcpFlags flags)
    {
        if ((flags & TcpFlags.Fin) != 0)
        {
            entry.Fins |= FinSeen.Client;
        }
        // With direct server return, the server's FIN does not pass here, so the client's FIN is enough.
        bool bothDone = entry.Fins == (FinSeen.Client | FinSeen.Server) || (entry.Fins != 0 && !service.IsNat);
        if ((flags & TcpFlags.Rst) != 0 || bothDone)
        {
            flows.SetState(ref entry, FlowState.Closing);
        }
        else if (entry.State == FlowState.Embryonic && (flags & TcpFlags.Syn) == 0)
        {
            flows.SetState(ref entry, FlowState.Established);
            if (service.Protocol == IpProtocol.Tcp)
            {
                SeeFlow(service, entry.Key);
            }
        }
    }

    // A TCP client has proved its address by now. Many UDP clients send only one packet.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void SeeFlow(Service service, in FlowKey key)
    {
        if (clients is not null && service.Clients is { } sketch)
        {
            clients.SeeFlow(sketch, key.Client);
        }
    }

    // The Ethernet address of a new backend may still be unknown. Until it is known, other backends get its flows, so that no packet is
    // lost.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Backend? Choose(BalancerTable table, Service service, ulong hash)
    {
        if (service.Table.IsEmpty)
        {
            return null;
        }
        Backend first = table.Backends[service.Table.Choose(hash)]!;
        Backend backend = first;
        for (int attempt = 0; !backend.NextHop.IsKnown && attempt < OtherChoices; attempt++)
        {
            hash = Mix.Finish(hash + 1);
            backend = table.Backends[service.Table.Choose(hash)]!;
        }
        return backend.NextHop.IsKnown ? backend : first;
    }
}
