using System.Buffers.Binary;
using System.Text;
using Skep.DataPlane.Packets;
using Skep.Linux;

namespace Skep.DataPlane.Native;

/// <summary>Reads and changes network devices with ioctl(2), in the network namespace of the given socket.</summary>
internal static unsafe class NetDevice
{
    public const int NameBytes = 16;
    public const int RequestBytes = 40;
    private const nuint GetIndex = 0x8933;
    private const nuint GetHardwareAddress = 0x8927;
    private const nuint SetHardwareAddress = 0x8924;
    private const nuint GetFlags = 0x8913;
    private const nuint SetFlags = 0x8914;
    private const nuint GetMtu = 0x8921;
    private const nuint SetAddress = 0x8916;
    private const nuint SetNetmask = 0x891C;
    private const ushort InternetFamily = 2;
    private const int InternetFamilyV6 = 10;
    private const ushort EthernetFamily = 1;
    private const ushort Up = 1;

    /// <summary>Writes a device's name into a request.</summary>
    /// <exception cref="ArgumentException">The name is empty or longer than 15 bytes.</exception>
    public static void WriteName(Span<byte> request, string name)
    {
        request.Clear();
        if (name.Length == 0 || Encoding.UTF8.GetByteCount(name) >= NameBytes)
        {
            throw new ArgumentException(
                $"'{name}' is not a valid name of a network device: expected 1 to {NameBytes - 1} bytes", nameof(name));
        }
        Encoding.UTF8.GetBytes(name, request);
    }

    public static int Index(int socket, string name)
    {
        Span<byte> request = stackalloc byte[RequestBytes];
        Query(socket, GetIndex, name, request, $"there is no network device '{name}' (ip link lists all devices)");
        return BinaryPrimitives.ReadInt32LittleEndian(request[NameBytes..]);
    }

    public static MacAddress Mac(int socket, string name)
    {
        Span<byte> request = stackalloc byte[RequestBytes];
        Query(socket, GetHardwareAddress, name, request, $"the address of '{name}' cannot be read");
        return MacAddress.Read(request[(NameBytes + 2)..]);
    }

    /// <summary>The maximum size of an IP packet on the device, in bytes.</summary>
    public static int Mtu(int socket, string name)
    {
        Span<byte> request = stackalloc byte[RequestBytes];
        Query(socket, GetMtu, name, request, $"the MTU of '{name}' cannot be read");
        return BinaryPrimitives.ReadInt32LittleEndian(request[NameBytes..]);
    }

    public static bool IsUp(int socket, string name)
    {
        Span<byte> request = stackalloc byte[RequestBytes];
        Query(socket, GetFlags, name, request, $"the flags of '{name}' cannot be read");
        return (request[NameBytes] & Up) != 0;
    }

    public static void SetMac(int socket, string name, MacAddress mac)
    {
        Span<byte> request = stackalloc byte[RequestBytes];
        WriteName(request, name);
        BinaryPrimitives.WriteUInt16LittleEndian(request[NameBytes..], EthernetFamily);
        mac.Write(request[(NameBytes + 2)..]);
        Call(socket, SetHardwareAddress, request, $"'{name}' does not accept the address {mac}");
    }

    public static void BringUp(int socket, string name)
    {
        Span<byte> request = stackalloc byte[RequestBytes];
        Query(socket, GetFlags, name, request, $"the flags of '{name}' cannot be read");
        request[NameBytes] |= (byte)Up;
        Call(socket, SetFlags, request, $"'{name}' cannot be brought up");
    }

    /// <summary>Adds an address to a device, in the network namespace of the calling thread.</summary>
    /// <param name="prefixBits">The prefix length of the link's network.</param>
    /// <param name="number">
    /// The number of IPv4 addresses that it already has. This interface of the kernel supports only one for each name, so further ones get
    /// an alias.
    /// </param>
    public static void AddAddress(string name, IpAddr address, int prefixBits, int number)
    {
        bool v4 = address.IsV4;
        using var socket = new KernelSocket(v4 ? InternetFamily : InternetFamilyV6);
        Span<byte> request = stackalloc byte[RequestBytes];
        string otherwise = $"'{name}' does not accept the address {address}/{prefixBits}";
        if (!v4)
        {
            int index = Index(socket.Descriptor, name);
            request.Clear();
            address.Write(request);
            BinaryPrimitives.WriteInt32LittleEndian(request[16..], prefixBits);
            BinaryPrimitives.WriteInt32LittleEndian(request[20..], index);
            Call(socket.Descriptor, SetAddress, request, otherwise);
            return;
        }
        string alias = number == 0 ? name : $"{name}:{number}";
        WriteInternet(request, alias, address.V4Bits);
        Call(socket.Descriptor, SetAddress, request, otherwise);
        WriteInternet(request, alias, prefixBits == 0 ? 0 : uint.MaxValue << (32 - prefixBits));
        Call(socket.Descriptor, SetNetmask, request, otherwise);
    }

    private static void WriteInternet(Span<byte> request, string name, uint bits)
    {
        WriteName(request, name);
        BinaryPrimitives.WriteUInt16LittleEndian(request[NameBytes..], InternetFamily);
        BinaryPrimitives.WriteUInt32BigEndian(request[(NameBytes + 4)..], bits);
    }

    private static void Query(int socket, nuint what, string name, Span<byte> request, string otherwise)
    {
        WriteName(request, name);
        Call(socket, what, request, otherwise);
    }

    private static void Call(int socket, nuint what, Span<byte> request, string otherwise)
    {
        fixed (byte* p = request)
        {
            if (Libc.IoCtl(socket, what, p) < 0)
            {
                throw Libc.Failed(otherwise);
            }
        }
    }
}
