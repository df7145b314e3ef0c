using System.Text;
using Skep.Linux;

namespace Skep.Streams.Clients;

/// <summary>Chooses the broker to name as a key's coordinator, by rendezvous hashing: it stays while other brokers come and go.</summary>
internal static class CoordinatorChoice
{
    /// <summary>Null if there is no broker.</summary>
    public static int? Among(IEnumerable<int> brokers, string key)
    {
        ulong hash = Crc32C.Compute(Encoding.UTF8.GetBytes(key));
        return brokers.Select(static id => (int?)id).MaxBy(id => Mix((hash << 32) | (uint)id!));
    }

    // The finalizer of SplitMix64. A checksum alone is linear, and would favor some brokers.
    private static ulong Mix(ulong bits)
    {
        bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
        bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
        return bits ^ (bits >> 31);
    }
}
