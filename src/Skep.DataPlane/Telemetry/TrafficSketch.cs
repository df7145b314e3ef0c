using System.Buffers.Binary;
using Skep.DataPlane.Packets;
using Skep.Sketches;

namespace Skep.DataPlane.Telemetry;

/// <summary>
/// Finds the clients that send most, by packets and by bytes, in a fixed amount of memory. Only one thread may write at a time.
/// </summary>
/// <param name="seed">
/// The seed of the hash functions. It must be secret, because clients could otherwise choose addresses that collide.
/// </param>
internal sealed class TrafficSketch(SketchSeed seed)
{
    private const int Kept = 256;
    private const double Epsilon = 1e-3;

    public HeavyHitters Packets { get; } = new(Kept, Epsilon, seed: seed);

    public HeavyHitters Bytes { get; } = new(Kept, Epsilon, seed: seed);

    /// <summary>
    /// The part of <see cref="Packets"/> that was counted by sampling, where one packet stands for <see cref="PacketSampling.Every"/>.
    /// </summary>
    public long SampledPackets { get; private set; }

    /// <summary>The longest frame that was counted by sampling.</summary>
    public int MaxSampledBytes { get; private set; }

    /// <summary>Counts a packet of a client.</summary>
    /// <param name="sizeBytes">The length of the packet.</param>
    /// <param name="weight">How many packets it stands for.</param>
    public void Add(IpAddr client, int sizeBytes, int weight = 1)
    {
        Span<byte> key = stackalloc byte[ClientKey.SizeBytes];
        ClientKey.Write(client, key);
        // Both sketches have the same seed, so the key is hashed only once.
        ulong hash = Packets.HashOf(key);
        Packets.Add(hash, key, weight);
        Bytes.Add(hash, key, (long)sizeBytes * weight);
        if (weight > 1)
        {
            SampledPackets += weight;
            MaxSampledBytes = Math.Max(MaxSampledBytes, sizeBytes);
        }
    }

    /// <summary>Adds what another sketch has counted.</summary>
    public void Merge(TrafficSketch other)
    {
        Packets.Merge(other.Packets);
        Bytes.Merge(other.Bytes);
        SampledPackets += other.SampledPackets;
        MaxSampledBytes = Math.Max(MaxSampledBytes, other.MaxSampledBytes);
    }
}

/// <summary>
/// Converts a client's address to a key for the sketches. It always has 16 bytes, so that a new key fits into the buffer of the one that it
/// replaces.
/// </summary>
internal static class ClientKey
{
    public const int SizeBytes = 16;

    public static void Write(IpAddr client, Span<byte> key)
    {
        BinaryPrimitives.WriteUInt64BigEndian(key, client.High);
        BinaryPrimitives.WriteUInt64BigEndian(key[8..], client.Low);
    }

    public static IpAddr Read(ReadOnlySpan<byte> key) => IpAddr.ReadV6(key);
}
