using System.Buffers.Binary;
using System.Net;

namespace Skep.Streams.Brokers;

/// <summary>
/// A machine's loopback: whether two processes share it, and the loopback addresses that represent brokers on other machines. Each network
/// namespace has its own.
/// </summary>
internal static class Loopback
{
    // 127.1.0.0: those of 127.0.x.y may be in use.
    private const uint FirstAddress = 0x7f010000;

    /// <summary>The same for all processes that reach each other on 127.0.0.1.</summary>
    public static string Id { get; } = Read();

    /// <summary>The loopback address that represents a broker.</summary>
    public static IPAddress AddressOf(int broker)
    {
        Span<byte> address = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(address, FirstAddress + (uint)broker);
        return new IPAddress(address);
    }

    /// <summary>The broker that an address represents; null if none.</summary>
    public static int? BrokerAt(IPAddress address)
    {
        Span<byte> bytes = stackalloc byte[16];
        address = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return address.TryWriteBytes(bytes, out int length) && length == sizeof(uint) && bytes[0] == 127
            && BinaryPrimitives.ReadUInt32BigEndian(bytes) is > FirstAddress and var found ? (int)(found - FirstAddress) : null;
    }

    private static string Read()
    {
        try
        {
            string boot = File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();
            return $"{boot}/{File.ResolveLinkTarget("/proc/self/ns/net", returnFinalTarget: false)?.Name}";
        }
        catch (IOException)
        {
            return Guid.NewGuid().ToString();
        }
    }
}
