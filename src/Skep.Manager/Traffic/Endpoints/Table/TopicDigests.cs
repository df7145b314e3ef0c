using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;

namespace Skep.Manager.Endpoints.Table;

/// <summary>
/// The digests of a topic's latest states. A digest is the sum of its entries' hashes, so it depends on neither the leader nor the order
/// of the changes. The store's index would not do: withdrawals are not in the store, and a restore reuses indexes.
/// </summary>
internal sealed class TopicDigests
{
    private const int DigestBytes = 16;
    private const int KeptStates = 256;

    private readonly Queue<UInt128> _states = new([UInt128.Zero]);
    private UInt128 _sum;
    private ByteString? _current;

    public ByteString Current => _current ??= Encode(_sum);

    public static UInt128 HashOf(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadUInt128LittleEndian(SHA256.HashData(entry));

    /// <summary>Records one change. The hash of an absent entry is zero.</summary>
    public void Replace(UInt128 oldHash, UInt128 newHash)
    {
        (_sum, _current) = (unchecked(_sum - oldHash + newHash), null);
        if (_states.Count == KeptStates)
        {
            _states.Dequeue();
        }
        _states.Enqueue(_sum);
    }

    /// <summary>How many changes ago the topic last had a digest; null if that is unknown.</summary>
    public int? ChangesSince(ByteString digest)
    {
        if (digest.Length != DigestBytes)
        {
            return null;
        }
        UInt128 wanted = BinaryPrimitives.ReadUInt128LittleEndian(digest.Span);
        int? found = null;
        int later = _states.Count;
        foreach (UInt128 state in _states)
        {
            later--;
            found = state == wanted ? later : found;
        }
        return found;
    }

    private static ByteString Encode(UInt128 sum)
    {
        Span<byte> bytes = stackalloc byte[DigestBytes];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, sum);
        return ByteString.CopyFrom(bytes);
    }
}
