using Skep.DataPlane.Balancing.Configuration;

namespace Skep.DataPlane.Balancing.Pipeline;

/// <summary>Why packets were dropped.</summary>
public enum DropReason
{
    /// <summary>Its headers are invalid or truncated.</summary>
    Malformed,

    /// <summary>The checksum of its IPv4 header, or of an ICMP message that must be translated, is wrong.</summary>
    BadChecksum,

    /// <summary>Its source is denied.</summary>
    Denied,

    /// <summary>It is addressed to another host on the link.</summary>
    OtherStation,

    /// <summary>The service has no backend that accepts flows.</summary>
    NoBackend,

    /// <summary>The Ethernet address of the next hop is still unknown.</summary>
    NextHopUnknown,

    /// <summary>It is a reply of an unknown flow, and there is no gateway towards the client.</summary>
    NoRoute,

    /// <summary>It has passed too many routers.</summary>
    TtlExpired,

    /// <summary>It exceeds the MTU of the outgoing port. If fragmenting is forbidden, the sender is informed.</summary>
    TooBig,

    /// <summary>It is a fragment, and the first fragment of its datagram has not been seen, or too long ago.</summary>
    FragmentUnknown,

    /// <summary>It is meant for the kernel, but there is no connection to the kernel.</summary>
    NoKernel,

    /// <summary>The queue of the outgoing port was full.</summary>
    PortFull,

    /// <summary>The queue to the worker that knows its flow was full.</summary>
    PeerFull,
}

/// <summary>The counters of one worker: only that worker writes them, and everybody may read them.</summary>
public sealed class BalancerCounters
{
    internal readonly long[] Drops = new long[Enum.GetValues<DropReason>().Length];
    internal readonly long[] BackendPackets = new long[BalancerTable.MaxBackends];
    internal readonly long[] BackendBytes = new long[BalancerTable.MaxBackends];

    /// <summary>Packets sent from clients to backends.</summary>
    public long Forwarded { get; internal set; }

    /// <summary>Packets sent from backends to clients.</summary>
    public long Returned { get; internal set; }

    /// <summary>ICMP errors sent to the client or backend that they concern.</summary>
    public long IcmpErrors { get; internal set; }

    /// <summary>ARP, neighbor discovery and echo requests that were replied to here.</summary>
    public long Answered { get; internal set; }

    /// <summary>Packets passed to the kernel.</summary>
    public long ToKernel { get; internal set; }

    /// <summary>Packets handed over to the worker that knows their flow. That worker counts them again.</summary>
    public long HandedOver { get; internal set; }

    /// <summary>Packets received from other workers.</summary>
    public long TakenOver { get; internal set; }

    /// <summary>Packets that were dropped for a certain reason.</summary>
    public long Dropped(DropReason reason) => Volatile.Read(ref Drops[(int)reason]);
}
