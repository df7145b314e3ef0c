using System.Runtime.CompilerServices;

namespace Skep.DataPlane.Packets;

/// <summary>
/// Updates a checksum after some 16-bit words of a packet have changed: HC' = ~(~HC + ~m + m') (RFC 1624, equation 3). A wrong checksum
/// stays wrong, so a corrupt packet is still recognized.
/// </summary>
public struct ChecksumDelta
{
    private ulong _sum;

    /// <summary>Records the change of a word.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Replace16(ushort before, ushort after) => _sum += (ulong)(ushort)~before + after;

    /// <summary>Records the change of two words at an even offset.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Replace32(uint before, uint after) => _sum += (ulong)~before + after;

    /// <summary>Records the change of an address to another one of the same IP version.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Replace(IpAddr before, IpAddr after)
    {
        // The words of the IPv4-mapped prefix are the same before and after, and cancel each other out.
        Replace32((uint)before.Low, (uint)after.Low);
        if (before.High != after.High || (before.Low ^ after.Low) >> 32 != 0)
        {
            Replace32((uint)(before.Low >> 32), (uint)(after.Low >> 32));
            Replace32((uint)(before.High >> 32), (uint)(after.High >> 32));
            Replace32((uint)before.High, (uint)after.High);
        }
    }

    /// <summary>Returns the checksum after the changes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly ushort Apply(ushort checksum)
    {
        ulong sum = (ushort)~checksum + _sum;
        sum = (sum & 0xFFFF_FFFF) + (sum >> 32);
        sum = (sum & 0xFFFF) + (sum >> 16);
        sum = (sum & 0xFFFF) + (sum >> 16);
        sum = (sum & 0xFFFF) + (sum >> 16);
        return (ushort)~sum;
    }
}
