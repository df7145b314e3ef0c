using System.Globalization;
using System.IO.Compression;
using Skep.Coordination.Migration.Files;

namespace Skep.Coordination.Migration;

/// <summary>
/// Reads the files of a ZooKeeper server, which may still run: the newest intact snapshot and all transactions after it. Snapshots and logs
/// may be in separate directories.
/// </summary>
public sealed class ZooKeeperDirectory
{
    private const string SnapshotPrefix = "snapshot.";
    private const string LogPrefix = "log.";

    private readonly Action<string> _warn;
    private readonly List<(long Zxid, string Path)> _snapshots = [];
    private readonly List<(long Zxid, string Path)> _logs = [];
    private readonly bool _snapshotIsNamed;

    private ZooKeeperDirectory(IReadOnlyList<string> places, Action<string> warn)
    {
        _warn = warn;
        foreach (string place in places)
        {
            if (Directory.Exists(place))
            {
                string inner = Path.Combine(place, "version-2");
                foreach (string file in Directory.EnumerateFiles(Directory.Exists(inner) ? inner : place))
                {
                    Sort(file);
                }
            }
            else if (!File.Exists(place))
            {
                throw new MigrationException($"{place}: no such file or directory");
            }
            else if (!Sort(place))
            {
                throw new MigrationException(
                    $"{place}: expected snapshot.<zxid>, log.<zxid> (the zxid in hex), or a directory with such files");
            }
            else
            {
                _snapshotIsNamed |= _snapshots.Any(s => s.Path == place);
            }
        }
        _snapshots.Sort(static (a, b) => b.Zxid.CompareTo(a.Zxid));
        _logs.Sort(static (a, b) => a.Zxid.CompareTo(b.Zxid));
    }

    /// <summary>The file of the snapshot; null if there was none and the logs hold the whole history.</summary>
    public string? Snapshot { get; private set; }

    /// <summary>How many transactions were applied after the snapshot.</summary>
    public long Transactions { get; private set; }

    public StoredTree Tree { get; private set; } = StoredTree.Empty();

    /// <exception cref="MigrationException">The files hold no usable tree; the message names the file and the offset in it.</exception>
    public static ZooKeeperDirectory Read(IReadOnlyList<string> places, Action<string> warn)
    {
        var directory = new ZooKeeperDirectory(places, warn);
        directory.ReadSnapshot(places);
        directory.ReadLogs();
        directory.CheckAcls();
        return directory;
    }

    private bool Sort(string file)
    {
        string name = Path.GetFileName(file);
        if (name.StartsWith(SnapshotPrefix, StringComparison.Ordinal))
        {
            string number = name[SnapshotPrefix.Length..];
            number = number.EndsWith(".gz", StringComparison.Ordinal)
                ? number[..^3]
                : number.EndsWith(".snappy", StringComparison.Ordinal) ? number[..^7] : number;
            return Add(_snapshots, number, file);
        }
        return name.StartsWith(LogPrefix, StringComparison.Ordinal) && Add(_logs, name[LogPrefix.Length..], file);
    }

    private static bool Add(List<(long, string)> files, string number, string file)
    {
        bool isZxid = long.TryParse(number, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long zxid);
        if (isZxid)
        {
            files.Add((zxid, file));
        }
        return isZxid;
    }

    private void ReadSnapshot(IReadOnlyList<string> places)
    {
        foreach ((long zxid, string path) in _snapshots)
        {
            try
            {
                using Stream stream = Open(path);
                Tree = SnapshotReader.Read(stream, zxid);
                Snapshot = path;
                return;
            }
            catch (ZooKeeperFormatException e) when (!_snapshotIsNamed)
            {
                _warn($"{path}: {e.Message}; using the previous snapshot");
            }
            catch (ZooKeeperFormatException e)
            {
                throw new MigrationException($"{path}: {e.Message}");
            }
        }

        // If a server has not written a snapshot yet, its logs must hold all transactions from the first on.
        if (_logs is not [(1, _), ..])
        {
            throw new MigrationException(
                $"no {(_snapshots.Count > 0 ? "intact " : "")}snapshot is in {string.Join(", ", places)}: expected snapshot.<zxid> "
                + "there, or in its subdirectory version-2");
        }
    }

    private void ReadLogs()
    {
        long snapshot = Tree.LastZxid;

        // The last log that begins before the end of the snapshot may continue after it.
        int first = Math.Max(0, _logs.FindLastIndex(l => l.Zxid <= snapshot + 1));
        for (int i = first; i < _logs.Count; i++)
        {
            ReadLog(_logs[i].Path, snapshot);
        }
    }

    // ZooKeeper could not serve a znode without an ACL either.
    private void CheckAcls()
    {
        List<string> open = [.. Tree.WithoutAcl.Where(p => Tree.Nodes[p].Kind != NodeKind.Ephemeral).Order(StringComparer.Ordinal)];
        if (open.Count > 0)
        {
            throw new MigrationException(
                $"{Snapshot} was taken while clients changed the tree, and lacks the ACLs of {open.Count:N0} znodes, for example "
                + $"{open[0]}. They are in the transaction logs: also specify the log directory (dataLogDir)");
        }
    }

    private void ReadLog(string path, long snapshot)
    {
        try
        {
            using Stream stream = Open(path);
            var reader = new LogReader(stream);
            while (reader.Read() is { } transaction)
            {
                if (transaction.Zxid <= Tree.LastZxid)
                {
                    continue;
                }

                // The upper half of a zxid is the leader's epoch; with a new epoch the lower half starts again.
                if (transaction.Zxid != Tree.LastZxid + 1 && transaction.Zxid >> 32 == Tree.LastZxid >> 32)
                {
                    _warn(
                        $"{path}: transactions 0x{Tree.LastZxid + 1:x} to 0x{transaction.Zxid - 1:x} are in none of the files, so "
                        + "their changes are missing");
                }
                Tree.Apply(transaction);
                Transactions++;
            }
            if (reader.TornAt is { } offset)
            {
                _warn($"{path}: the transaction at offset {offset} is truncated; like ZooKeeper, the import reads the log up to there");
            }
        }
        catch (ZooKeeperFormatException e)
        {
            throw new MigrationException($"{path}: {e.Message}");
        }
    }

    private static Stream Open(string path)
    {
        try
        {
            // A running server may continue to write to the file.
            var file = new FileStream(
                path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, 1, FileOptions.SequentialScan);
            return path.EndsWith(".gz", StringComparison.Ordinal) ? new GZipStream(file, CompressionMode.Decompress)
                : path.EndsWith(".snappy", StringComparison.Ordinal) ? new SnappyInput(file)
                : file;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new MigrationException($"{path} cannot be read: {e.Message}");
        }
    }
}
