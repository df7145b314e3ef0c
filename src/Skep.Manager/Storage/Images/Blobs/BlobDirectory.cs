using Skep.Api;
using Skep.Linux;

namespace Skep.Manager.Images;

/// <summary>
/// The files of a manager's blobs, and their leases. A lease keeps a blob that no image needs yet. Leases are in memory, and a blob
/// without one gets one when a sweep first sees it, so a restart shortens none. All methods block.
/// </summary>
public sealed class BlobDirectory(string path, TimeProvider time)
{
    private const string Sound = ".zst";
    private const string Corrupt = ".corrupt";
    private const string Partial = ".partial";

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _leasedAt = new(StringComparer.Ordinal);

    // Marks the temporary files of this process.
    private readonly string _run = Ids.New();

    public string Root => path;

    /// <summary>The blobs that are not known to be corrupt.</summary>
    public List<string> List() => DigestsOf(Sound);

    /// <summary>Deletes a blob regardless of its lease.</summary>
    public void Delete(string digest)
    {
        File.Delete(PathOf(digest));
        File.Delete(PathOf(digest, Corrupt));
    }

    internal string PathOf(string digest, string extension = Sound) => Path.Combine(path, Digests.HexOf(digest) + extension);

    internal List<string> ListCorrupt() => DigestsOf(Corrupt);

    internal int CountCorrupt() => ListCorrupt().Count;

    /// <summary>Renews the lease of a blob; false if there is no such blob.</summary>
    internal bool TryLease(string digest)
    {
        lock (_gate)
        {
            bool exists = File.Exists(PathOf(digest));
            if (exists)
            {
                _leasedAt[digest] = time.GetTimestamp();
            }
            return exists;
        }
    }

    internal string NewTemporaryPath()
    {
        if (!Directory.Exists(path))
        {
            WholeFile.MakeOwnerOnlyDirectory(path);
            WholeFile.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        }
        return Path.Combine(path, $"{_run}-{Ids.New()}{Partial}");
    }

    /// <summary>Makes a verified and synced file the blob, in place of any earlier copy.</summary>
    internal void Commit(string temporary, string digest)
    {
        // Nobody may see the blob before its name is durable.
        lock (_gate)
        {
            File.Move(temporary, PathOf(digest), overwrite: true);
            File.Delete(PathOf(digest, Corrupt));
            WholeFile.SyncDirectory(path);
            _leasedAt[digest] = time.GetTimestamp();
        }
    }

    /// <summary>Sets a corrupt blob aside; false if it has been replaced or set aside since it was opened.</summary>
    internal bool Quarantine(string digest, DateTime writtenAt)
    {
        lock (_gate)
        {
            bool isSame = File.Exists(PathOf(digest)) && File.GetLastWriteTimeUtc(PathOf(digest)) == writtenAt;
            if (isSame)
            {
                File.Move(PathOf(digest), PathOf(digest, Corrupt), overwrite: true);
            }
            return isSame;
        }
    }

    /// <summary>Verifies a blob that was set aside, and returns it to service.</summary>
    /// <exception cref="InvalidDataException">It is still corrupt.</exception>
    internal void Reinstate(string digest, CancellationToken ct)
    {
        using var file = BlobFile.Open(PathOf(digest, Corrupt), digest);
        while (!file.IsAtEnd)
        {
            ct.ThrowIfCancellationRequested();
            _ = file.Read();
        }
        Commit(PathOf(digest, Corrupt), digest);
    }

    /// <summary>Deletes the temporary files that earlier processes left.</summary>
    internal void DeleteLeftovers()
    {
        foreach (string file in FilesOf(Partial).Where(f => !Path.GetFileName(f).StartsWith(_run, StringComparison.Ordinal)))
        {
            File.Delete(file);
        }
    }

    /// <summary>Deletes the blobs that are neither needed nor leased, and returns their number.</summary>
    /// <param name="needed">The blobs of all images that were committed before <paramref name="asOf"/>.</param>
    /// <param name="asOf">A timestamp. A push commits soon after it takes its leases, so a later image has leased its blobs.</param>
    internal int Sweep(IReadOnlySet<string> needed, long asOf)
    {
        int deleted = 0;
        foreach (string digest in List().Union(DigestsOf(Corrupt)))
        {
            lock (_gate)
            {
                if (!_leasedAt.TryAdd(digest, time.GetTimestamp()) && !needed.Contains(digest)
                    && time.GetElapsedTime(_leasedAt[digest], asOf) > ImageLimits.PushLease)
                {
                    Delete(digest);
                    _leasedAt.Remove(digest);
                    deleted++;
                }
            }
        }
        return deleted;
    }

    private string[] FilesOf(string extension) => Directory.Exists(path) ? Directory.GetFiles(path, "*" + extension) : [];

    private List<string> DigestsOf(string extension) =>
        [.. FilesOf(extension).Select(static file => Digests.Prefix + Path.GetFileNameWithoutExtension(file)).Where(Digests.IsValid)];
}
