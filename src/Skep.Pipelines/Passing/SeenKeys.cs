using System.Buffers.Binary;
using System.Security.Cryptography;
using Skep.Sketches;

namespace Skep.Pipelines.Passing;

/// <summary>
/// The values that <c>unique</c> has seen. Their hashes are logged in the transaction that passes their records on, and enter the Bloom
/// filter only once that has committed: a filter cannot forget, and would drop the records of an aborted transaction when they are
/// repeated.
/// </summary>
public sealed class SeenKeys(Uniqueness rules)
{
    private const int HashesPerRecord = 65_536;

    private readonly BloomFilter _filter = new(rules.MaxKeys, rules.ErrorRate);
    private readonly HashSet<ulong> _pending = [];
    private long _loaded;
    private long _committedSinceLoad;

    /// <summary>A full filter takes no more values, since it would then drop more new ones than was accepted.</summary>
    public bool IsFull => _loaded + _committedSinceLoad + _pending.Count >= rules.MaxKeys;

    /// <summary>Returns false if the value has probably been seen before.</summary>
    public bool TryAdd(ReadOnlySpan<byte> value)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(value, digest);
        ulong hash = BinaryPrimitives.ReadUInt64LittleEndian(digest);
        if (_pending.Contains(hash) || _filter.Contains(hash))
        {
            return false;
        }

        return IsFull || _pending.Add(hash);
    }

    /// <summary>The records that log the values since the last commit.</summary>
    public List<KeyValuePair<byte[], byte[]>> PendingRecords() =>
        [.. _pending.Chunk(HashesPerRecord).Select(static hashes => KeyValuePair.Create("seen"u8.ToArray(), Encode(hashes)))];

    public void Commit()
    {
        foreach (ulong hash in _pending)
        {
            _filter.Add(hash);
        }

        _committedSinceLoad += _pending.Count;
        _pending.Clear();
    }

    /// <summary>Call it before the log is read on. That then has whatever was committed since it was last read.</summary>
    public void BeginLoad()
    {
        _pending.Clear();
        _committedSinceLoad = 0;
    }

    /// <summary>Takes the next record of the log.</summary>
    public void Load(ReadOnlySpan<byte> record)
    {
        // After a change to fewer keys, the log has more than the filter holds.
        for (; record.Length >= sizeof(ulong) && _loaded < rules.MaxKeys; record = record[sizeof(ulong)..])
        {
            _filter.Add(BinaryPrimitives.ReadUInt64LittleEndian(record));
            _loaded++;
        }
    }

    private static byte[] Encode(ulong[] hashes)
    {
        byte[] record = new byte[hashes.Length * sizeof(ulong)];
        for (int i = 0; i < hashes.Length; i++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(record.AsSpan(i * sizeof(ulong)), hashes[i]);
        }

        return record;
    }
}
