using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Api.Backups;
using Skep.Manager.Orchestration;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;
using Kind = Skep.V1.VolumeOperation.Types.Kind;

namespace Skep.Manager.VolumeOperations;

/// <summary>Checks requests for backups and restores, and turns them into operations. Pure.</summary>
internal static class BackupRequests
{
    private const int MaxTextChars = 4_096;
    private const uint MaxKeep = 10_000;

    public static StoredVolumeOperation Backup(IStoreView view, BackupVolumeRequest request, DateTimeOffset now)
    {
        if (VolumeBackups.StackOf(request.Volume) is { } stack)
        {
            return StackRequests.Backup(view, stack, request.Stack?.Repository ?? "", now);
        }
        if (request is { Repository: null, File: false })
        {
            // The data has changed its origin, so the backup that resumes the schedule leaves all earlier snapshots.
            bool resumes = BackupSchedules.Find(view, request.Volume)?.Schedule.SuspendedBecause.Length > 0;
            BackupVolumeRequest scheduled = ScheduledBackup(view, request.Volume);
            request = resumes ? new(scheduled) { Keep = 0 } : scheduled;
        }
        Check(request);
        VolumeOperation operation = VolumeChecks.NewOperation(view, [request.Volume], now);
        (operation.Kind, operation.Description) = (Kind.Backup, $"backup of {VolumeBackups.Subject(request.Volume)}");
        if (request.Volume == VolumeBackups.Streams)
        {
            StreamsRequests.CheckBackup(view, request);
        }
        if (!VolumeBackups.IsOnLeader(request.Volume))
        {
            operation.NodeId = VolumeChecks.NodeOf(view, request.Volume).Id;
            CheckTasks(new(view, operation), request.Command, request.Service);
        }
        return new() { Operation = operation, Backup = request };
    }

    public static StoredVolumeOperation Restore(IStoreView view, RestoreVolumeRequest request, DateTimeOffset now)
    {
        request = new(request) { Source = request.Source.Length > 0 ? request.Source : request.Volume };
        bool isOfTopics = (request.Volume, request.Source) is (VolumeBackups.Streams, VolumeBackups.Streams);
        if (!isOfTopics)
        {
            VolumeChecks.CheckName(request.Volume);
            VolumeChecks.CheckName(request.Source);
        }
        request.Repository ??= request.File ? null : ScheduledBackup(view, request.Source).Repository;
        Check(request.Repository, request.File, request.Command, request.Service);
        if (request.Snapshot.Length > 64 || !request.Snapshot.All(char.IsAsciiHexDigitLower))
        {
            throw Refusal.Invalid($"invalid snapshot {UserText.Short(request.Snapshot)}: expected an ID from swarmctl volume snapshots");
        }
        VolumeOperation operation = VolumeChecks.NewOperation(view, [request.Volume], now, request.Replace);
        operation.Kind = Kind.Restore;
        string subject = isOfTopics ? VolumeBackups.Subject(request.Volume) : $"volume {request.Volume}";
        operation.Description = request.IsImport ? $"import into {subject}" : $"restore of {subject}";
        if (isOfTopics)
        {
            StreamsRequests.CheckRelease(view);
            StreamsRequests.Check(request.Streams, request.Command);
            return new() { Operation = operation, Restore = request };
        }
        operation.NodeId = VolumeChecks.FindNode(view, request.Volume) ?? "";
        CheckTasks(new(view, operation), request.Command, request.Service);
        operation.TargetNodeId = TargetOf(view, request, operation.NodeId);
        return new() { Operation = operation, Restore = request, WasBlocked = StoredVolumes.Find(view, request.Volume)?.Hold is not null };
    }

    public static BackupVolumeRequest ScheduledBackup(IStoreView view, string volume) => BackupSchedules.Find(view, volume)?.Backup
        ?? throw Refusal.Invalid(WhyNoSchedule(view, volume));

    /// <summary>The restic repository of one volume.</summary>
    public static BackupRepository Of(this BackupRepository repository, string volume) =>
        new(repository) { Location = $"{repository.Location.TrimEnd('/')}/{volume}" };

    public static void Check(BackupVolumeRequest request)
    {
        Check(request.Repository, request.File, request.Command, request.Service);
        _ = VolumeChecks.DowntimeOf(request.MaxDowntime);
        if (request.Volume == VolumeBackups.Streams)
        {
            StreamsRequests.Check(request.Streams, request.Command);
        }
        else if (request.Volume != VolumeBackups.Cluster)
        {
            VolumeChecks.CheckName(request.Volume);
        }
        else if (request.File || request.Command.Length > 0)
        {
            throw Refusal.Invalid("the cluster's state is not a volume; use swarmctl cluster backup");
        }
        if (request.Keep > MaxKeep)
        {
            throw Refusal.Invalid($"cannot keep {request.Keep} snapshots: expected at most {MaxKeep}, or 0 for all");
        }
    }

    public static void CheckRepository(BackupRepository? repository) =>
        Check(repository ?? throw Refusal.Invalid("the repository has no location"), isFile: false, command: "", service: "");

    private static void Check(BackupRepository? repository, bool isFile, string command, string service)
    {
        if (isFile == repository is not null)
        {
            throw Refusal.Invalid("specify either a repository or a file");
        }
        string?[] texts =
        [
            command, service, repository?.Location, repository?.Passphrase,
            repository?.AccessKeyId, repository?.SecretAccessKey, repository?.Region,
        ];
        if (texts.Any(static text => text is not null && (text.Length > MaxTextChars || text.Contains('\0', StringComparison.Ordinal))))
        {
            throw Refusal.Invalid($"a command, location, passphrase or key has more than {MaxTextChars} characters, or a zero byte");
        }
        if (repository is not null && WhyInvalid(repository) is { } reason)
        {
            throw Refusal.Invalid(reason);
        }
    }

    // restic's other backends run programs, and without keys it would ask the machine's metadata service for some.
    private static string? WhyInvalid(BackupRepository repository) => repository switch
    {
        { Passphrase.Length: < BackupSecret.MinPassphraseCharacters } =>
            $"the passphrase is too short; use at least {BackupSecret.MinPassphraseCharacters} characters",
        { Passphrase: var text } when text != text.Trim() || BackupSecret.HasInvalidText(text) =>
            "the passphrase starts or ends with white space, or is not UTF-8, so restic would read its file differently; correct the file",
        { Location: ['/', ..] } when !repository.Location.Any(char.IsControl) => null,
        { Location: ['s', '3', ':', .. var url] } when !url.Any(char.IsControl) && Uri.TryCreate(url, UriKind.Absolute, out Uri? uri)
            && uri is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "", AbsolutePath.Length: > 1 } =>
            repository is { AccessKeyId: "" } or { SecretAccessKey: "" }
                ? "S3 storage needs an access key; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
                : null,
        _ => "invalid repository: expected s3:https://HOST/BUCKET[/PATH], or the absolute path of a directory on the node",
    };

    private static void CheckTasks(VolumeTasks tasks, string command, string service)
    {
        if (command.Length > 0)
        {
            _ = tasks.ForCommand(service);
        }
        else
        {
            tasks.CheckPinned();
        }
    }

    private static string TargetOf(IStoreView view, RestoreVolumeRequest request, string present)
    {
        if (request.Command.Length > 0 && (request.NodeId.Length > 0 || request.Replace))
        {
            throw Refusal.Invalid("a command restores into the running task, so --node and --replace do not apply");
        }
        if (present.Length > 0 && request is { Command: "", Replace: false })
        {
            throw Refusal.Precondition($"volume {request.Volume} exists; use a new name, or add --replace, which keeps its data");
        }
        if (present.Length > 0 && request is { NodeId: "", Command: "" } && TaskFacts.IsUnreachable(view.Get<Node>(present)))
        {
            throw Refusal.Precondition(
                $"node {VolumeChecks.NameOf(view, present)} is {VolumeWait.StateOf(view.Get<Node>(present))}; start its swarmd, or "
                + "restore the volume on another node with --node");
        }
        Node target = VolumeChecks.Usable(view, request.NodeId.Length > 0 ? request.NodeId
            : present.Length > 0 ? present
            : view.List<Node>().Take(2).ToList() is [var only] ? only.Id
            : throw Refusal.Invalid($"volume {request.Volume} is new; choose its node with --node"));

        // Only a move checks that the tasks can follow, and takes their other volumes along.
        if (target.Id != present && !TaskFacts.IsLost(view.Get<Node>(present)))
        {
            throw Refusal.Precondition(
                $"volume {request.Volume} is on node {VolumeChecks.NameOf(view, present)}, which is neither down nor drained; restore it "
                + "there, and then move it");
        }
        return target.Id != present && VolumeChecks.WhyNotTarget(view, target, [request.Volume]) is { } reason
            ? throw Refusal.Precondition($"cannot restore volume {request.Volume} on {VolumeChecks.NameOf(view, target.Id)}: {reason}")
            : target.Id;
    }

    // The advice for a lost volume leads here, also if its only backups are those of a stack.
    private static string WhyNoSchedule(IStoreView view, string volume)
    {
        string? stack = BackupSchedules.All(view).Where(schedule => schedule.Volumes.Contains(volume))
            .Select(static schedule => VolumeBackups.StackOf(schedule.Volume)).OfType<string>().FirstOrDefault();
        string reason = $"{VolumeBackups.Subject(volume)} has no backup schedule; specify a repository or a file "
            + "(--repository, --input or --output)";
        return stack is null
            ? reason
            : $"{reason}. It is in the backups of stack {stack}; to restore that whole stack: swarmctl stack restore {stack} --replace";
    }
}
