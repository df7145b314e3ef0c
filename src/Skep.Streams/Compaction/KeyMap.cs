using System.Security.Cryptography;

namespace Skep.Streams.Compaction;

/// <summary>The last offset of each key, in fixed memory. Keys are told apart by a keyed hash of 128 bits.</summary>
internal sealed class KeyMap(int capacity)
{
    /// <summary>The keys that fit in 96 MiB.</summary>
    public const int DefaultCapacity = 3 * 1024 * 1024;

    private readonly SipHash _hash = new(RandomNumberGenerator.GetBytes(SipHash.SecretBytes));
    private readonly Slot[] _slots = new Slot[SlotsFor(capacity)];
    private int _usedSlots;
    private int _keysLeft;

    public int Capacity => capacity;

    /// <summary>Empties the map, and sizes it for at most <see cref="Capacity"/> keys.</summary>
    public void Reset(int keys)
    {
        (_usedSlots, _keysLeft) = (SlotsFor(keys), keys);
        Array.Clear(_slots, 0, _usedSlots);
    }

    /// <returns>False if the key is new and the map is full.</returns>
    public bool TrySet(ReadOnlySpan<byte> key, long offset)
    {
        (ulong, ulong) hash = _hash.Of(key);
        ref Slot slot = ref Find(hash);
        if (slot.NextOffset == 0 && _keysLeft-- <= 0)
        {
            return false;
        }

        slot = new Slot(hash, offset + 1);
        return true;
    }

    /// <returns>-1 for an unknown key.</returns>
    public long LastOffsetOf(ReadOnlySpan<byte> key) => Find(_hash.Of(key)).NextOffset - 1;

    private static int SlotsFor(int keys) => keys + (keys / 3) + 1;

    private ref Slot Find((ulong Low, ulong High) hash)
    {
        int at = (int)Math.BigMul(hash.Low, (ulong)_usedSlots, out _);
        while (_slots[at].NextOffset != 0 && _slots[at].Hash != hash)
        {
            at = at + 1 == _usedSlots ? 0 : at + 1;
        }

        return ref _slots[at];
    }

    // NextOffset is 0 in a free slot.
    private readonly record struct Slot((ulong, ulong) Hash, long NextOffset);
}
