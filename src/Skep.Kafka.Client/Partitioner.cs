using System.Buffers.Binary;

namespace Skep.Kafka.Client;

/// <summary>
/// Chooses a record's partition by key like the Java client (murmur2), so that all producers send a key to the same partition.
/// </summary>
public static class Partitioner
{
    public static int Of(ReadOnlySpan<byte> key, int partitions) => (int)((Hash(key) & int.MaxValue) % (uint)partitions);

    private static uint Hash(ReadOnlySpan<byte> data)
    {
        const uint Seed = 0x9747b28c, M = 0x5bd1e995;
        uint hash = Seed ^ (uint)data.Length;
        while (data.Length >= sizeof(uint))
        {
            uint k = BinaryPrimitives.ReadUInt32LittleEndian(data) * M;
            hash = (hash * M) ^ ((k ^ (k >> 24)) * M);
            data = data[sizeof(uint)..];
        }
        for (int i = data.Length - 1; i >= 0; i--)
        {
            hash ^= (uint)data[i] << (8 * i);
        }
        hash = data.Length > 0 ? hash * M : hash;
        hash = (hash ^ (hash >> 13)) * M;
        return hash ^ (hash >> 15);
    }
}
