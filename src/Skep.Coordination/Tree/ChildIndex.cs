namespace Skep.Coordination.Tree;

/// <summary>
/// Finds a node by its parent and name: a hash table with open addressing, in 256 parts that grow one by one, so that no write waits until
/// the whole table is moved. The hash has another seed in each process, so that nobody can choose names that collide.
/// </summary>
internal sealed class ChildIndex(NodePages nodes)
{
    private const int Parts = 256;

    // A slot is the hash in the upper half and the node's number in the lower one; 0 is empty.
    private readonly ulong[][] _slots = [.. Enumerable.Range(0, Parts).Select(_ => new ulong[8])];
    private readonly int[] _counts = new int[Parts];

    public int Find(int parent, ReadOnlySpan<byte> name)
    {
        uint hash = Hash(parent, name);
        ulong[] slots = _slots[hash % Parts];
        for (int i = Home(hash, slots); slots[i] != 0; i = (i + 1) & (slots.Length - 1))
        {
            int id = (int)slots[i];
            if ((uint)(slots[i] >> 32) == hash && nodes[id].Parent == parent && nodes.NameOf(id).SequenceEqual(name))
            {
                return id;
            }
        }
        return 0;
    }

    public void Add(int id) => Add(((ulong)Hash(nodes[id].Parent, nodes.NameOf(id)) << 32) | (uint)id);

    public void Remove(int id)
    {
        uint hash = Hash(nodes[id].Parent, nodes.NameOf(id));
        ulong[] slots = _slots[hash % Parts];
        int mask = slots.Length - 1;
        int hole = Home(hash, slots);
        while ((int)slots[hole] != id)
        {
            hole = (hole + 1) & mask;
        }
        // The entries after the removed one move forward where they may: a search ends at the first empty slot.
        for (int i = (hole + 1) & mask; slots[i] != 0; i = (i + 1) & mask)
        {
            int home = Home((uint)(slots[i] >> 32), slots);
            if (((i - home) & mask) >= ((i - hole) & mask))
            {
                slots[hole] = slots[i];
                hole = i;
            }
        }
        slots[hole] = 0;
        _counts[hash % Parts]--;
    }

    /// <summary>Adds a range of nodes that are not indexed yet; two threads each fill half of the parts.</summary>
    public void Fill(int first, int end) => Parallel.Invoke(() => Fill(first, end, 0), () => Fill(first, end, 1));

    private void Fill(int first, int end, uint half)
    {
        // Where the hash spreads them unevenly a part grows as it would otherwise.
        int length = (int)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)(end / Parts * 3 / 2) + 1);
        for (uint part = half; part < Parts; part += 2)
        {
            if (_slots[part].Length < length)
            {
                Resize(part, length);
            }
        }

        // The slots of several nodes are read at a time, so that the processor waits for memory once and not for each.
        Span<ulong> few = stackalloc ulong[32];
        int count = 0;
        for (int id = first; id < end; id++)
        {
            if (nodes[id].Blob.IsNone || Hash(nodes[id].Parent, nodes.NameOf(id)) is var hash && hash % 2 != half)
            {
                continue;
            }
            few[count++] = ((ulong)hash << 32) | (uint)id;
            if (count == few.Length)
            {
                Add(few);
                count = 0;
            }
        }
        Add(few[..count]);
    }

    private void Add(ReadOnlySpan<ulong> few)
    {
        foreach (ulong slot in few)
        {
            ulong[] slots = _slots[(uint)(slot >> 32) % Parts];
            // Volatile, because a plain read with an unused result would be optimized away.
            _ = Volatile.Read(ref slots[Home((uint)(slot >> 32), slots)]);
        }
        foreach (ulong slot in few)
        {
            Add(slot);
        }
    }

    private void Add(ulong slot)
    {
        uint part = (uint)(slot >> 32) % Parts;
        if (++_counts[part] * 4 > _slots[part].Length * 3)
        {
            Resize(part, _slots[part].Length * 2);
        }
        Place(_slots[part], slot);
    }

    private void Resize(uint part, int length)
    {
        ulong[] old = _slots[part];
        _slots[part] = new ulong[length];
        foreach (ulong slot in old)
        {
            if (slot != 0)
            {
                Place(_slots[part], slot);
            }
        }
    }

    private static void Place(ulong[] slots, ulong slot)
    {
        int i = Home((uint)(slot >> 32), slots);
        while (slots[i] != 0)
        {
            i = (i + 1) & (slots.Length - 1);
        }
        slots[i] = slot;
    }

    private static int Home(uint hash, ulong[] slots) => (int)(hash / Parts) & (slots.Length - 1);

    private static uint Hash(int parent, ReadOnlySpan<byte> name)
    {
        var hash = new HashCode();
        hash.Add(parent);
        hash.AddBytes(name);
        return (uint)hash.ToHashCode();
    }
}
