using System.Security.Cryptography;

namespace Skep.Streams.Compaction;

/// <summary>
/// The last offset of each key, in fixed memory. A keyed hash of 128 bits stands for the key: 32 choose the slot, and 96 are compared. A
/// lookup compares about ten slots, so it mistakes another key for its own with a probability of about 1e-28.
/// </summary>
internal sealed class KeyMap(int capacity)
{
    /// <summary>The keys that fit in 128 MiB.</summary>
    public const int DefaultCapacity = 6 * 1024 * 1024;

    private readonly SipHash _hash = new(RandomNumberGenerator.GetBytes(SipHash.SecretBytes));
    private readonly Slot[] _slots = new Slot[SlotsFor(capacity)];
    private int _usedSlots;
    private int _keysLeft;

    // The offset before the first one in the map.
    private long? _origin;

    public int Capacity => capacity;

    /// <summary>Empties the map, and sizes it for at most <see cref="Capacity"/> keys.</summary>
    public void Reset(int keys)
    {
        (_usedSlots, _keysLeft, _origin) = (SlotsFor(keys), keys, null);
        Array.Clear(_slots, 0, _usedSlots);
    }

    /// <param name="offset">Higher than in the calls before.</param>
    /// <returns>False if the key is new and the map is full, or the offset is too far from the first.</returns>
    public bool TrySet(ReadOnlySpan<byte> key, long offset)
    {
        (ulong low, ulong high) = _hash.Of(key);
        ref Slot slot = ref Find(low, high);
        long distance = offset - (_origin ??= offset - 1);
        if (distance > uint.MaxValue || (slot.Distance == 0 && _keysLeft-- <= 0))
        {
            return false;
        }

        slot = new Slot(high, (uint)low, (uint)distance);
        return true;
    }

    /// <returns>-1 for an unknown key.</returns>
    public long LastOffsetOf(ReadOnlySpan<byte> key)
    {
        (ulong low, ulong high) = _hash.Of(key);
        return Find(low, high).Distance is > 0 and var distance ? _origin!.Value + distance : -1;
    }

    private static int SlotsFor(int keys) => keys + (keys / 3) + 1;

    private ref Slot Find(ulong low, ulong high)
    {
        int at = (int)(((low >> 32) * (ulong)_usedSlots) >> 32);
        while (_slots[at].Distance != 0 && (_slots[at].High != high || _slots[at].Low != (uint)low))
        {
            at = at + 1 == _usedSlots ? 0 : at + 1;
        }

        return ref _slots[at];
    }

    // The distance from the origin is 0 in a free slot.
    private readonly record struct Slot(ulong High, uint Low, uint Distance);
}
