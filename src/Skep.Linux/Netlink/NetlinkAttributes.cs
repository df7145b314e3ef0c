using System.Runtime.InteropServices;

namespace Skep.Linux.Netlink;

/// <summary>Reads the type-length-value attributes of a netlink message.</summary>
public static class NetlinkAttributes
{
    private const int HeaderBytes = 4;

    // The upper two bits are NLA_F_NESTED and NLA_F_NET_BYTEORDER.
    private const ushort TypeMask = 0x3FFF;

    /// <summary>The value of the first attribute of a type; empty if there is none before the end or a malformed attribute.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> attributes, ushort type)
    {
        while (MemoryMarshal.TryRead(attributes, out ushort size) && size >= HeaderBytes && size <= attributes.Length)
        {
            if ((MemoryMarshal.Read<ushort>(attributes[2..]) & TypeMask) == type)
            {
                return attributes[HeaderBytes..size];
            }
            attributes = Skip(attributes, size);
        }
        return [];
    }

    /// <summary>Skips a message or attribute and its padding to four bytes.</summary>
    internal static ReadOnlySpan<byte> Skip(ReadOnlySpan<byte> bytes, int size) => bytes[Math.Min((size + 3) & ~3, bytes.Length)..];
}
