using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace Skep.Networking.Model;

/// <summary>
/// The address by which a router names a task's port to the task's node: 40 bits of a hash, so that nothing is allocated. It has a meaning
/// only on the transit link, and no route of the machine leads to it. Nodes of different releases must derive the same.
/// </summary>
internal static class RouteAddress
{
    // A node of release 0.2.0 looks only at the port, so the ports are those that services rarely publish.
    private const int FirstPort = 0xf000;

    public static IPNetwork Range { get; } = IPNetwork.Parse("240.0.0.0/4");

    public static IPEndPoint Of(string taskId, int port)
    {
        byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{taskId}:{port}"));
        uint address = Math.Min(BinaryPrimitives.ReadUInt32BigEndian(hash) | 0xf000_0000, uint.MaxValue - 1); // not the broadcast address
        BinaryPrimitives.WriteUInt32BigEndian(hash, address);
        return new(new IPAddress(hash.AsSpan(0, 4)), FirstPort | BinaryPrimitives.ReadUInt16BigEndian(hash.AsSpan(4)));
    }
}
