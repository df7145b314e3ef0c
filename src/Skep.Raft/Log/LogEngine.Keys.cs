using Skep.Linux;

namespace Skep.Raft.Log;

internal sealed partial class LogEngine
{
    /// <summary>Whether the current segment, and every new file, is encrypted with this key.</summary>
    private bool WritesUnderCurrentKey => _writer is { } writer && IsUnderCurrentKey(writer.Segment.Header);

    /// <summary>
    /// Encrypts everything with another data key from here on: begins a new segment, and deletes the segments that are not needed. A
    /// repeated call, after a failure or a restart, continues where the earlier one stopped.
    /// </summary>
    /// <exception cref="LogFullException">There is no space for a segment; the current one stays in use.</exception>
    public void UseKey(ReadOnlyMemory<byte> key)
    {
        ThrowIfFailed();
        _options.Keys.Use(key);
        if (!WritesUnderCurrentKey)
        {
            OpenSegment([], 0);
        }

        Guard(Compact);
    }

    /// <summary>
    /// The last entry of a group that is encrypted with an older key: a snapshot must reach it before the key can be forgotten. null if
    /// there is none.
    /// </summary>
    public ulong? NeededUnderOlderKey(ulong group)
    {
        ulong? needed = null;
        byte[] head = new byte[LogFormat.HeaderSizeBytes];
        foreach (string name in _disk.List())
        {
            if (FileNames.TryParseSnapshot(name, out ulong of, out ulong index) && of == group)
            {
                using IDiskFile file = _disk.Open(name);
                string path = Path.Combine(Directory, name);
                if (!IsUnderCurrentKey(FileHeader.Read(head.AsSpan(0, ReadHead(file, path, head)), FileKind.Snapshot, index, path)))
                {
                    needed = Math.Max(needed ?? 0, index);
                }
            }
        }

        foreach (Segment segment in _segments)
        {
            // Entries below the snapshot remain on disk only until the other groups' entries in the segment can be deleted, too.
            if (!IsUnderCurrentKey(segment.Header) && segment.LastIndexes.TryGetValue(group, out ulong last)
                && (LastHeld(group, last) > _groups[group].SnapshotIndex || _groups[group].SnapshotIndex == 0))
            {
                needed = Math.Max(needed ?? 0, LastHeld(group, last));
            }
        }

        return needed;
    }

    /// <summary>Forgets the older keys if no file needs them; returns whether it did.</summary>
    public bool TryForgetOlderKeys()
    {
        Guard(Compact);
        if (_segments.Exists(s => !IsUnderCurrentKey(s.Header)) || _groups.Keys.Any(g => NeededUnderOlderKey(g) is not null))
        {
            return false;
        }

        Guard(_disk.SyncDirectory);
        _options.Keys.ForgetOlder();
        return true;
    }

    // Truncated entries need no snapshot.
    private ulong LastHeld(ulong group, ulong last) => Math.Min(last, _groups[group].LastIndex);

    private bool IsUnderCurrentKey(FileHeader header) => header.KeyId.AsSpan().SequenceEqual(_options.Keys.CurrentId);
}
