using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Api.Backups;
using Skep.Coordination;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Identity.Tokens;
using Skep.Linux;
using Skep.Manager;
using Skep.Manager.Recovery;
using Skep.Node.Addresses;
using Skep.Node.StateFiles;
using Skep.Raft;
using Skep.Store.Backups;
using Skep.Store.Durability;
using Skep.Store.Members;
using Skep.Streams.Managers;
using Skep.V1;
using RaftMember = Skep.Raft.RaftMember;

namespace Skep.Node.Recovery;

/// <summary>
/// <c>--restore</c>: bootstraps a cluster of one manager from a backup. While the restore writes, the file <c>restoring</c> marks the state
/// directory as unusable. An interrupted restore leaves the mark behind, and can be repeated.
/// </summary>
internal sealed partial class Restore(NodeOptions options, StateDirectory state, TimeProvider time, ILogger<Restore> logger)
{
    private const string Mark = "restoring";
    private static readonly string[] Own = ["swarmd.lock", Mark];

    private string File => options.RestoreFrom!;

    private string MarkPath => Path.Combine(state.Root, Mark);

    /// <summary>Rejects conflicting flags.</summary>
    /// <exception cref="NodeStartException">The flags conflict.</exception>
    public static void CheckFlags(NodeOptions options)
    {
        if (options.RestoreFrom is null)
        {
            string? lone = options.RestoreAsNew
                ? "--restore-as-new"
                : options.RestorePassphraseFile is not null ? "--restore-passphrase-file" : null;
            if (lone is not null)
            {
                throw new NodeStartException($"{lone} needs --restore: specify the backup file, for example --restore cluster.skep");
            }
            return;
        }
        string? other = options.JoinAddress is not null ? "--join-addr" : options.ForceNewCluster ? "--force-new-cluster" : null;
        if (other is not null)
        {
            throw new NodeStartException(
                $"--restore and {other} cannot be combined: a restore bootstraps a single-node cluster; remove one of them");
        }
    }

    /// <summary>Checks the state directory before anything is created or opened.</summary>
    /// <exception cref="NodeStartException">The directory is in use, or holds an interrupted restore.</exception>
    public void CheckDirectory()
    {
        bool isCutShort = System.IO.File.Exists(MarkPath);
        if (options.RestoreFrom is null)
        {
            if (isCutShort)
            {
                throw new NodeStartException(
                    $"a restore into {state.Root} was interrupted and left incomplete state; repeat it with --restore FILE, "
                    + "or empty the directory");
            }
            return;
        }
        if (!System.IO.File.Exists(File))
        {
            throw new NodeStartException($"--restore {File}: no such file; specify one written by swarmctl cluster backup");
        }
        if (!isCutShort && Entries() is [var first, ..])
        {
            throw new NodeStartException(
                $"--restore {File}: {state.Root} is not empty (it contains {Path.GetFileName(first)}); specify an empty directory with "
                + "--state-dir, or omit --restore to continue with the existing state");
        }
    }

    /// <summary>Creates the state directory from the backup.</summary>
    /// <returns>The unlock key of the restored key file; null if the backup has no autolock.</returns>
    /// <exception cref="NodeStartException">It cannot be restored, for a reason that the user can fix.</exception>
    public async Task<byte[]?> RunAsync(CancellationToken ct)
    {
        try
        {
            // Read and verify the whole backup before writing anything.
            (BackupHeader header, Snapshot content, BackupContent services, RestoredCoordination znodes) =
                await Task.Run(Read, ct);
            string nodeId = Ids.New();
            RestoredCluster restored = options.RestoreAsNew
                ? RestoredCluster.AsNew(content, header.Index, nodeId, time, ClonedCluster.SuspendSideEffects)
                : RestoredCluster.Same(content, header.Index, nodeId, time.GetUtcNow());
            SeededGroup[] groups =
                [znodes.Group, .. services.Streams is { } streams ? RestoredStreams.Groups(streams, time.GetUtcNow()) : []];
            byte[]? unlockKey = await WriteAsync(header, restored, groups, ct);
            LogResult(header, restored);
            LogResult(header, znodes);
            return unlockKey;
        }
        catch (BackupException e)
        {
            throw new NodeStartException($"--restore {File}: {e.Message}", e);
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or RaftLogException or CertificateException or InvalidOperationException)
        {
            throw new NodeStartException($"--restore {File}: {e.Message}; nothing was restored, and you can try again", e);
        }
    }

    private (BackupHeader Header, Snapshot Content, BackupContent Services, RestoredCoordination Znodes) Read()
    {
        using FileStream file = System.IO.File.OpenRead(File);
        using var reader = BackupDecryptingStream.Open(file, Secret);
        if (reader.Header.Volume.Length > 0)
        {
            throw new BackupException("this is the backup of a volume, not of a cluster; restore it with swarmctl volume restore");
        }
        RestoredCoordination ReadZnodes(Stream? tree) => RestoredCoordination.Read(tree, TakenAt(reader.Header), time.GetUtcNow());
        RestoredCoordination znodes = reader.Header.HasCoordination ? BackupPieces.Read(reader, ReadZnodes) : ReadZnodes(null);
        (Snapshot content, BackupContent services) = StoreBackup.ReadWithServices(reader);
        return (reader.Header, content, services, znodes);
    }

    private static DateTimeOffset TakenAt(BackupHeader header) => header.CreatedAt?.ToDateTimeOffset() ?? default;

    private BackupSecret Secret(BackupHeader header)
    {
        if (header.KeyKind == BackupHeader.Types.KeyKind.UnlockKey)
        {
            return options.UnlockKey is null
                ? throw new BackupException("this backup is encrypted with the cluster's unlock key; pass --unlock-key SWMKEY-1-…")
                : BackupSecret.UnlockKey(UnlockKey.Parse(options.UnlockKey));
        }
        return options.RestorePassphraseFile is null
            ? throw new BackupException(
                "this backup is encrypted with a passphrase; pass a file that contains it with --restore-passphrase-file")
            : BackupSecret.Passphrase(BackupSecret.ReadPassphraseFile(options.RestorePassphraseFile));
    }

    private async Task<byte[]?> WriteAsync(
        BackupHeader header, RestoredCluster restored, IReadOnlyList<SeededGroup> groups, CancellationToken ct)
    {
        WholeFile.Write(MarkPath, System.Text.Encoding.UTF8.GetBytes(File + "\n"));
        // Remove only what an interrupted attempt wrote: services also store their data here.
        foreach (string directory in (string[])[state.CertificatesDirectory, MemberFile.LogDirectoryIn(state)])
        {
            if (Directory.Exists(directory))
            {
                Directory.Delete(directory, recursive: true);
            }
        }
        System.IO.File.Delete(MemberFile.PathIn(state));
        state.Create();
        (byte[] dataKey, byte[]? unlockKey) = RestoredManager.Write(state, restored, time);
        ulong member = MemberIds.OfBootstrapper(restored.NodeId);
        MemberFile.Write(state, member);
        await RaftRecovery.SeedAsync(
            new RaftRecoveryOptions
            {
                Directory = MemberFile.LogDirectoryIn(state),
                DataKey = dataKey,
                GroupId = DurableStore.GroupId,
                Member = new RaftMember(member, LocalAddress.Advertised(options)),
            },
            Math.Max(1, header.Index),
            Math.Max(1, header.Term),
            (output, token) =>
            {
                StoreBackup.Write(restored.Content, output, token);
                return Task.CompletedTask;
            },
            groups,
            ct);
        WholeFile.SyncDirectory(state.Root);
        System.IO.File.Delete(MarkPath);
        WholeFile.SyncDirectory(state.Root);
        return unlockKey;
    }

    private string[] Entries() => Directory.Exists(state.Root)
        ? [.. Directory.EnumerateFileSystemEntries(state.Root).Where(static e => !Own.Contains(Path.GetFileName(e))).Order(
            StringComparer.Ordinal)]
        : [];

    private void LogResult(BackupHeader header, RestoredCluster restored)
    {
        LogRestored(logger, restored.Cluster.Id, File, header.Index, TakenAt(header), restored.NodeId);
        foreach (Docker.Swarmkit.V1.Node node in restored.Dropped)
        {
            LogDropped(logger, node.Id, node.Description?.Hostname ?? "");
        }
        if (options.RestoreAsNew)
        {
            LogAsNew(logger, header.ClusterId, restored.OrphanedTasks);
        }
        else
        {
            LogSame(logger, restored.Kept, restored.OrphanedTasks);
        }
    }

    private void LogResult(BackupHeader header, RestoredCoordination znodes)
    {
        if (header.HasCoordination)
        {
            LogZnodes(logger, znodes.Znodes, znodes.Zxid);
        }
        else
        {
            LogNoZnodes(logger, znodes.Zxid);
        }
        if (header.HasCoordination && znodes.LimitedSequences > 0)
        {
            LogSequencesLimited(logger, znodes.LimitedSequences);
        }
        if (time.GetUtcNow() is var now && now < TakenAt(header))
        {
            LogClockBehind(logger, now, TakenAt(header));
        }
    }

    [LoggerMessage(
        EventId = 2315,
        Level = LogLevel.Information,
        Message = "Coordination is restored with {Znodes} znodes and no sessions; zxids continue above {Zxid}")]
    private static partial void LogZnodes(ILogger logger, int znodes, long zxid);

    [LoggerMessage(
        EventId = 2316,
        Level = LogLevel.Warning,
        Message = "This backup is from a release that did not back up znodes, so coordination starts empty; zxids continue above {Zxid}")]
    private static partial void LogNoZnodes(ILogger logger, long zxid);

    [LoggerMessage(
        EventId = 2317,
        Level = LogLevel.Warning,
        Message = "The sequence counters of {Znodes} znodes are too high to be advanced by the age of the backup, so sequential names "
            + "that were created after the backup may be used again. Zxids are not affected")]
    private static partial void LogSequencesLimited(ILogger logger, int znodes);

    [LoggerMessage(
        EventId = 2318,
        Level = LogLevel.Error,
        Message = "This machine's clock shows {Now:u}, but the backup was taken at {TakenAt:u}, so fencing tokens may decrease. If this "
            + "clock is wrong, set it (timedatectl set-ntp true) and restore again into an empty directory")]
    private static partial void LogClockBehind(ILogger logger, DateTimeOffset now, DateTimeOffset takenAt);

    [LoggerMessage(
        EventId = 2311,
        Level = LogLevel.Warning,
        Message = "Restored cluster {ClusterId} from {File} at index {Index}, taken {CreatedAt:u}. Later changes are lost. "
            + "Node {NodeId} is the only manager. Remove --restore before the next start")]
    private static partial void LogRestored(
        ILogger logger, string clusterId, string file, ulong index, DateTimeOffset createdAt, string nodeId);

    [LoggerMessage(
        EventId = 2312,
        Level = LogLevel.Warning,
        Message = "Node {NodeId} ({Hostname}) is no longer in the cluster: empty its state directory before it joins again")]
    private static partial void LogDropped(ILogger logger, string nodeId, string hostname);

    [LoggerMessage(
        EventId = 2313,
        Level = LogLevel.Warning,
        Message = "{Kept} workers rejoin with their certificates if they can reach this manager, at a known address or through "
            + "--join-addr. {GivenUp} tasks of the old managers are replaced. Never start an old manager with its old "
            + "state directory again")]
    private static partial void LogSame(ILogger logger, int kept, int givenUp);

    [LoggerMessage(
        EventId = 2314,
        Level = LogLevel.Warning,
        Message = "This is a new cluster with its own ID, root CA and join tokens; cluster {OldClusterId} can keep running. "
            + "All nodes must join again, and {GivenUp} tasks that were running are replaced. Scheduled jobs are suspended, ACME is "
            + "off, and there are no alert receivers or backup schedules")]
    private static partial void LogAsNew(ILogger logger, string oldClusterId, int givenUp);
}
