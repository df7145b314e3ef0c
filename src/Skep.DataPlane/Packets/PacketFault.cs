namespace Skep.DataPlane.Packets;

/// <summary>Why a frame is invalid.</summary>
public enum PacketFault : byte
{
    /// <summary>The frame is valid.</summary>
    None,

    /// <summary>The frame ends inside its Ethernet header or VLAN tags, or is longer than 65,535 bytes.</summary>
    FrameLength,

    /// <summary>More than two VLAN tags.</summary>
    TooManyVlanTags,

    /// <summary>ARP that is too short, or not for IPv4 over Ethernet.</summary>
    Arp,

    /// <summary>The version in the IP header does not match the EtherType.</summary>
    IpVersion,

    /// <summary>The length of the IP header is below the minimum or exceeds the frame.</summary>
    IpHeaderLength,

    /// <summary>The length of the datagram is below that of its header or exceeds the frame.</summary>
    IpTotalLength,

    /// <summary>The source cannot be a host's address, or an IPv6 header contains an IPv4-mapped address.</summary>
    IpAddress,

    /// <summary>A fragment that would exceed 65,535 bytes.</summary>
    FragmentReach,

    /// <summary>An IPv6 extension header is truncated or in the wrong place, or there are too many.</summary>
    ExtensionHeaders,

    /// <summary>The TCP header is truncated, or its length is below 20 bytes or exceeds the packet.</summary>
    Tcp,

    /// <summary>The UDP header is truncated, or its length is below 8 bytes or exceeds the packet.</summary>
    Udp,

    /// <summary>The ICMP message is truncated.</summary>
    Icmp,
}
