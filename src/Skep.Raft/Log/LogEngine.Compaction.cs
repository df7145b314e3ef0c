using Skep.Linux;

namespace Skep.Raft.Log;

internal sealed partial class LogEngine
{
    // At most this many full segments are kept for followers that are a little behind.
    private const int KeepSegments = 2;

    private void Compact()
    {
        // The file system frees the space of a deleted file when it is closed. That takes milliseconds for a segment and half a second
        // for a large snapshot, so it happens on another thread.
        List<IDisposable> gone = [];
        foreach (string name in _disk.List())
        {
            if (FileNames.TryParseSnapshot(name, out ulong group, out ulong index) && index < Read(group, static g => g.SnapshotIndex))
            {
                if (Hold(name) is { } held)
                {
                    gone.Add(held);
                }

                _disk.Delete(name);
            }
        }

        // The oldest segment is deleted first, so that a crash leaves no gap.
        ulong removed = 0UL;
        while (_segments.Count > 1 && IsNeedless(_segments[0]))
        {
            Segment segment = _segments[0];
            _disk.Delete(FileNames.Segment(segment.Sequence));
            removed = segment.Sequence;
            lock (_gate)
            {
                foreach (GroupLog group in _groups.Values)
                {
                    group.DropSegments(removed);
                }

                _segments.RemoveAt(0);
            }

            gone.Add(segment);
        }

        if (gone.Count > 0)
        {
            _ = Task.Run(() => gone.ForEach(static f => f.Dispose()));
        }

        if (removed > 0)
        {
            _disk.SyncDirectory();
        }
    }

    private IDiskFile? Hold(string name)
    {
        try
        {
            return _disk.Open(name);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The file is deleted anyway; its space is then freed on this thread.
            return null;
        }
    }

    private bool IsNeedless(Segment segment)
    {
        // Segments under an older data key, and those far below the snapshots, are deleted early. A follower that needs one gets a
        // snapshot.
        bool isOld = !IsUnderCurrentKey(segment.Header);
        ulong keepEntries = isOld || _segments.Sum(static s => s.EndBytes)
            - segment.EndBytes >= KeepSegments * (long)_options.SegmentSizeBytes ? 0 : _options.KeepEntries;
        foreach ((ulong id, ulong last) in segment.LastIndexes)
        {
            ulong snapshot = _groups[id].SnapshotIndex;
            if (snapshot <= keepEntries || (isOld ? LastHeld(id, last) : last) > snapshot - keepEntries)
            {
                return false;
            }
        }

        return true;
    }
}
