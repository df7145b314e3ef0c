using System.Globalization;
using System.IO.Enumeration;
using System.Text.Json.Nodes;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Linux;
using Skep.V1;

namespace Skep.Storage.Restic;

/// <summary>
/// The snapshots of one volume. restic can finish a snapshot although its source has failed, for example if the daemon is killed. So a
/// snapshot counts only once <see cref="VerifyAsync"/> has tagged it. All methods throw <see cref="IOException"/> with the reason.
/// </summary>
/// <param name="clusterId">The host name of new snapshots. Those of other clusters are never deleted.</param>
/// <param name="cacheDirectory">For restic's encrypted metadata; null for no cache.</param>
public sealed class ResticRepository(BackupRepository repository, string clusterId, string? cacheDirectory, TimeProvider time)
{
    private const string Verified = "verified", Unverified = "unverified", DumpPath = "/dump", TimeFormat = "yyyy-MM-dd HH:mm:ss";
    private const string SizeTag = "size=", BackupTag = "backup=", TopicsTag = "topics=";

    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromHours(1);
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MaxLockInterval = TimeSpan.FromSeconds(30);

    // The lock of a lost machine becomes stale after 30 minutes.
    private static readonly TimeSpan LockTimeout = TimeSpan.FromMinutes(35);

    // For the commands that report no progress.
    private static readonly TimeSpan LongTimeout = TimeSpan.FromHours(24);

    private string[] Cache => cacheDirectory is null ? ["--no-cache"] : ["--cache-dir", cacheDirectory, "--cleanup-cache"];

    /// <summary>Checks the storage and the passphrase, removes stale locks, and creates the repository if there is none.</summary>
    /// <param name="mustExist">Whether it has had snapshots, whose loss a new repository would hide.</param>
    public async Task OpenAsync(CancellationToken ct, bool mustExist = false)
    {
        // Otherwise a missing mount would go unnoticed, and the backups would be on the disk that they are to protect.
        if (repository.Location.StartsWith('/') && Path.GetDirectoryName(repository.Location) is var parent && !Directory.Exists(parent))
        {
            throw new IOException($"the directory {parent} does not exist; create or mount it");
        }
        try
        {
            await RemoveStaleLocksAsync(ct);
        }
        catch (ResticException e) when (e.Message.Contains("not exist", StringComparison.Ordinal)
            || e.Message.Contains("no such file", StringComparison.Ordinal))
        {
            if (mustExist)
            {
                throw new IOException(
                    $"the repository {repository.Location} has vanished with its snapshots; bring it back, or start a new one by "
                    + "removing the schedule with --schedule off, and setting it again",
                    e);
            }
            await Command(OpenTimeout, "init", "--no-cache").RunAsync(ct);
        }
    }

    /// <summary>Makes an unverified snapshot of a volume that nothing writes to.</summary>
    /// <param name="fromCopy">Whether it reads the copy in the staging directory.</param>
    public async Task<VolumeStepResult> BackUpAsync(VolumeDirectory volume, CancellationToken ct, bool fromCopy = false)
    {
        string data = fromCopy ? volume.StagedTree : volume.Data;

        // With --force it reads every file, because a write to a mapped file need not change its times.
        VolumeStepResult result =
            await SnapshotAsync(
                Backup(StallTimeout, "--force", "--", Path.GetFileName(data)) with { Directory = Path.GetDirectoryName(data)! }, ct);
        if (FindLinkThatIsNotText(data) is { } link)
        {
            result.Warnings.Add(
                $"the target of the link {UserText.Short(link)} is not UTF-8, and restic before 0.16.1 changes it; upgrade restic, or "
                + "back up to a file");
        }
        return result;
    }

    /// <summary>Makes an unverified snapshot of a stream, which may pause for an hour.</summary>
    /// <param name="datedAt">The time of its data, to the second; null for the present.</param>
    public Task<VolumeStepResult> BackUpAsync(Func<Stream, CancellationToken, Task> write, CancellationToken ct, Timestamp? datedAt = null)
    {
        string[] date = datedAt is null ? [] : ["--time", datedAt.ToDateTime().ToString(TimeFormat, CultureInfo.InvariantCulture)];
        ResticCommand command = Backup(TimeSpan.FromHours(1), [.. date, "--stdin", "--stdin-filename", DumpPath[1..]]);
        return SnapshotAsync(command with { Write = write }, ct);
    }

    /// <summary>Reads a whole snapshot from the storage.</summary>
    public async Task CheckAsync(string id, CancellationToken ct)
    {
        // In restic 0.14, dump leaves out a directory that it cannot read, and succeeds.
        await SilentCommand("ls", "--no-lock", "--no-cache", id).RunAsync(ct);
        try
        {
            await DumpAsync(id, "/", Stream.Null, ct);
        }
        catch (ResticException)
        {
            // tar cannot express every extended attribute. zip has none, but is slower. A corrupt snapshot fails in both.
            await DumpAsync(id, "/", Stream.Null, ct, "--archive", "zip");
        }
    }

    /// <summary>Reads a whole snapshot back from the storage, and tags it.</summary>
    /// <param name="backupId">Of the stack's backup that it is a part of; empty for none.</param>
    /// <param name="topics">Those of which it has records.</param>
    /// <returns>The snapshot, which has a new ID.</returns>
    public async Task<BackupSnapshot> VerifyAsync(
        string id, CancellationToken ct, ulong sizeBytes = 0, string backupId = "", ICollection<string>? topics = null)
    {
        await CheckAsync(id, ct);

        // A leader of an earlier release does not send the size.
        string tags = sizeBytes > 0 ? $"{Verified},{SizeTag}{sizeBytes}" : Verified;
        tags += backupId.Length > 0 ? $",{BackupTag}{backupId}" : "";
        tags += topics?.Count > 0 ? $",{TopicsTag}{LastRecords.DigestOf(topics)}" : "";
        await RunWithLockAsync(Command(StallTimeout, ["tag", "--set", tags, id, .. Cache]), ct);
        return (await SnapshotsAsync(ct)).Find(s => s.Tag == Verified && s.Original.StartsWith(id, StringComparison.Ordinal))?.Snapshot
            ?? throw new IOException($"snapshot {id} is missing in {repository.Location} after its verification");
    }

    /// <summary>Deletes this cluster's unverified snapshots, and its oldest verified ones except for <see cref="LastRecords"/>.</summary>
    /// <param name="latest">Always remains, even if a clock has gone back.</param>
    /// <param name="keep">How many of its kind remain; 0 for all.</param>
    /// <param name="further">The IDs of verified snapshots to delete besides.</param>
    public async Task PruneAsync(string latest, uint keep, CancellationToken ct, ICollection<string>? further = null)
    {
        List<Listed> listed = (await SnapshotsAsync(ct)).FindAll(s => s.Snapshot.ClusterId == clusterId);
        ILookup<string, BackupSnapshot> own = listed.ToLookup(static s => s.Tag, static s => s.Snapshot);
        List<string> spared =
            LastRecords.Find([.. listed.Where(static s => s.Tag == Verified).Select(static s => (s.Snapshot.Id, s.Topics))]);
        bool? isDump = own[Verified].FirstOrDefault(s => s.Id == latest)?.IsDump;
        IEnumerable<BackupSnapshot> expired =
            keep == 0 ? [] : own[Verified].Where(s => s.IsDump == isDump && s.Id != latest).SkipLast((int)keep - 1);
        expired = expired.Union(own[Verified].Where(s => further?.Contains(s.Id) == true)).ExceptBy(spared, static s => s.Id);
        foreach (string[] ids in own[Unverified].Concat(expired).Select(static s => s.Id).Chunk(1_000))
        {
            await RunWithLockAsync(SilentCommand(["forget", "--prune", .. Cache, .. ids]), ct);
        }
    }

    /// <summary>The verified snapshots, the oldest first.</summary>
    public async Task<List<BackupSnapshot>> ListAsync(CancellationToken ct) =>
        [.. (await SnapshotsAsync(ct)).Where(static s => s.Tag == Verified).Select(static s => s.Snapshot)];

    /// <summary>Chooses a verified snapshot.</summary>
    /// <param name="id">An ID or its prefix; empty for the latest, of this cluster if it has one.</param>
    /// <param name="isDump">The kind of snapshot that the caller expects.</param>
    public async Task<BackupSnapshot> FindAsync(string id, bool isDump, CancellationToken ct)
    {
        BackupSnapshot snapshot = (await ListAsync(ct)).FindAll(s => s.Id.StartsWith(id, StringComparison.Ordinal)) switch
        {
            [] => throw new IOException($"{repository.Location} has no snapshot{$" {id}".TrimEnd()}; see swarmctl volume snapshots"),
            [_, _, ..] when id.Length > 0 => throw new IOException($"several snapshots start with {id}; specify more of the ID"),
            var all => all.FindLast(s => s.ClusterId == clusterId) ?? all[^1],
        };

        // It would stay the latest until its date, however many backups follow.
        if (id.Length == 0 && snapshot.CreatedAt.ToDateTimeOffset() > time.GetUtcNow() + MaxClockSkew)
        {
            throw new IOException(
                $"the latest snapshot, {snapshot.Id[..8]}, is dated {snapshot.CreatedAt.ToDateTimeOffset():u}, so a clock was "
                + "wrong and it may not be the newest; choose one with --snapshot");
        }
        if (snapshot.IsDump != isDump)
        {
            throw new IOException(
                $"snapshot {snapshot.Id[..8]} {VolumeBackups.HowToRestore(snapshot.IsDump)}, or choose another with --snapshot");
        }
        return snapshot;
    }

    public Task ReadDumpAsync(BackupSnapshot snapshot, Stream target, CancellationToken ct) => DumpAsync(snapshot.Id, DumpPath, target, ct);

    /// <summary>Restores the snapshot that <see cref="FindAsync"/> chooses to a volume's staging directory.</summary>
    public async Task<BackupSnapshot> FetchAsync(string id, bool isDump, VolumeDirectory volume, CancellationToken ct)
    {
        BackupSnapshot snapshot = await FindAsync(id, isDump, ct);
        if (isDump)
        {
            volume.CheckSpace((long)snapshot.SizeBytes);
            await using FileStream file = File.Create(volume.StagedDump);
            await ReadDumpAsync(snapshot, file, ct);
            return snapshot;
        }
        string[] sparse = (await OutputAsync(["restore", "--help"], ct)).Contains("--sparse", StringComparison.Ordinal) ? ["--sparse"] : [];

        // restic allocates each file at once, before anything sees the disk fill up. With holes, the size says too little.
        volume.CheckSpace(sparse.Length == 0 ? (long)snapshot.SizeBytes : 0);
        await SilentCommand(["restore", snapshot.Id, "--target", volume.Staging, "--verify", "--no-lock", "--no-cache", .. sparse])
            .RunAsync(ct);
        volume.AdoptStagedTree();
        return snapshot;
    }

    private static async Task<VolumeStepResult> SnapshotAsync(ResticCommand command, CancellationToken ct)
    {
        JsonNode? summary = null;
        await (command with { Read = ReadAsync }).RunAsync(ct);
        return (string?)summary?["snapshot_id"] is { } id
            ? new() { Snapshots = { new BackupSnapshot { Id = id } }, SizeBytes = (ulong?)summary["total_bytes_processed"] ?? 0 }
            : throw new IOException("restic did not report a snapshot; install version 0.14 or later");

        async Task ReadAsync(StreamReader output, Action progressed)
        {
            string progress = "";
            while (await output.ReadLineAsync(ct) is { } line)
            {
                JsonNode? message = line.StartsWith('{') ? JsonNode.Parse(line) : null;
                summary = (string?)message?["message_type"] == "summary" ? message : summary;
                if (message is not null && $"{message["files_done"]} {message["bytes_done"]}" is var now && now != progress)
                {
                    progress = now;
                    progressed();
                }
            }
        }
    }

    private static string? FindLinkThatIsNotText(string directory)
    {
        var options = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = 0 };
        var links = new FileSystemEnumerable<FileSystemInfo>(directory, static (ref entry) => entry.ToFileSystemInfo(), options)
        {
            ShouldIncludePredicate = static (ref entry) => entry.Attributes.HasFlag(FileAttributes.ReparsePoint),
            ShouldRecursePredicate = static (ref entry) => !entry.Attributes.HasFlag(FileAttributes.ReparsePoint),
        };
        return links.FirstOrDefault(static link => link.LinkTarget?.Contains('\uFFFD', StringComparison.Ordinal) == true)?.Name;
    }

    private static BackupSnapshot SnapshotOf(JsonNode json)
    {
        var snapshot = new BackupSnapshot
        {
            Id = (string?)json["id"],
            CreatedAt = ((DateTimeOffset)json["time"]!).ToTimestamp(),
            ClusterId = (string?)json["hostname"] ?? "",
            IsDump = (string?)json["paths"]?[0] == DumpPath,
            BackupId = ValueOf(json, BackupTag) ?? "",
        };
        if (ulong.TryParse(ValueOf(json, SizeTag), CultureInfo.InvariantCulture, out ulong size))
        {
            snapshot.SizeBytes = size;
        }
        return snapshot;
    }

    private static string? ValueOf(JsonNode snapshot, string prefix) => (snapshot["tags"]?.AsArray() ?? []).Select(static t => (string?)t)
        .FirstOrDefault(tag => tag?.StartsWith(prefix, StringComparison.Ordinal) == true)?[prefix.Length..];

    // These commands need the repository for themselves, and any reader holds a lock. The tasks are running by now.
    private async Task RunWithLockAsync(ResticCommand command, CancellationToken ct)
    {
        long started = time.GetTimestamp();
        for (int failures = 1; ; failures++)
        {
            try
            {
                await command.RunAsync(ct);
                return;
            }
            catch (ResticException e) when (e.IsLocked && time.GetElapsedTime(started) < LockTimeout)
            {
                await Task.Delay(Backoff.After(failures, TimeSpan.FromSeconds(1), MaxLockInterval), time, ct);
                await RemoveStaleLocksAsync(ct);
            }
        }
    }

    private Task RemoveStaleLocksAsync(CancellationToken ct) => Command(OpenTimeout, "unlock", "--no-cache").RunAsync(ct);

    private ResticCommand Command(TimeSpan timeout, params string[] arguments) => new(repository, arguments, timeout, time);

    private ResticCommand SilentCommand(params string[] arguments) => Command(LongTimeout, arguments) with { IdleTimeout = StallTimeout };

    private ResticCommand Backup(TimeSpan timeout, params string[] source) =>
        Command(timeout, ["backup", "--json", "--host", clusterId, "--tag", Unverified, .. Cache, .. source]);

    private Task DumpAsync(string id, string path, Stream target, CancellationToken ct, params string[] flags)
    {
        return (Command(StallTimeout, ["dump", "--no-lock", "--no-cache", .. flags, id, path]) with { Read = CopyAsync }).RunAsync(ct);

        async Task CopyAsync(StreamReader output, Action progressed)
        {
            byte[] buffer = new byte[64 * 1024];
            while (await output.BaseStream.ReadAsync(buffer, ct) is > 0 and var read)
            {
                await target.WriteAsync(buffer.AsMemory(0, read), ct);
                progressed();
            }
        }
    }

    private async Task<string> OutputAsync(string[] arguments, CancellationToken ct)
    {
        string text = "";
        await (Command(OpenTimeout, arguments) with { Read = async (output, _) => text = await output.ReadToEndAsync(ct) }).RunAsync(ct);
        return text;
    }

    private async Task<List<Listed>> SnapshotsAsync(CancellationToken ct) =>
    [
        .. from json in JsonNode.Parse(await OutputAsync(["snapshots", "--json", "--no-lock", .. Cache], ct))?.AsArray() ?? []
           let snapshot = SnapshotOf(json)
           orderby snapshot.CreatedAt
           select new Listed(snapshot, (string?)json["tags"]?[0] ?? "", (string?)json["original"] ?? "", ValueOf(json, TopicsTag) ?? ""),
    ];

    private sealed record Listed(BackupSnapshot Snapshot, string Tag, string Original, string Topics);
}
