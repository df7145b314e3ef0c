using System.CommandLine;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using static Swarmctl.Volumes.OperationCalls;

namespace Swarmctl.Volumes;

/// <summary><c>swarmctl volume move</c>, and the commands that list or cancel operations and backups.</summary>
internal static class OperationCommands
{
    private static readonly Argument<string[]> Name = CommandFactory.Words("VOLUME");
    private static readonly Argument<string[]> NameAndNode = CommandFactory.Words("VOLUME NODE");
    private static readonly Option<string> Node = CommonFlags.Text(
        "--node", "Node that reads the repository (default: the volume's, or the leader)", "node");

    public static Command Move() => CommandFactory.Make(
        "move", "Move a volume and its tasks to another node", MoveAsync, NameAndNode, BackupFlags.MaxDowntime, Detach);

    public static Command Cancel() => CommandFactory.Make("cancel", "Cancel a volume's move, backup or restore", CancelAsync, Name);

    public static Command Operations() => CommandFactory.Make("operations", "List recent moves, backups and restores", ListAsync);

    public static Command Schedules() => CommandFactory.Make("schedules", "List backup schedules with their status", SchedulesAsync);

    public static Command Snapshots() => CommandFactory.Make(
        "snapshots", "List a volume's backups in a repository", SnapshotsAsync, Name, BackupFlags.Repository, BackupFlags.PassphraseFile,
        Node);

    private static async Task MoveAsync(Session s, CancellationToken ct)
    {
        string[] words = CommandFactory.Given(s.Flags, NameAndNode, 2, 2, "VOLUME NODE");
        var request = new MoveVolumeRequest
        {
            Volume = words[0],
            MaxDowntime = BackupFlags.DowntimeOf(s),
            NodeId = (await s.LiveNodeAsync(words[1], ct)).Id,
        };
        await FinishAsync(s, await CallAsync(s, (c, options) => c.MoveAsync(request, options), ct), ct);
    }

    private static async Task CancelAsync(Session s, CancellationToken ct)
    {
        var request = new CancelVolumeOperationRequest { Volume = s.One(Name, VolumeCommands.NameMissing) };
        await FinishCancelAsync(s, await CallAsync(s, (c, options) => c.CancelAsync(request, options), ct), ct);
    }

    public static async Task FinishCancelAsync(Session s, VolumeOperation operation, CancellationToken ct, Reader? read = null)
    {
        operation = await UntilAsync(s, operation, static o => o.EndedAt is not null, ct, read);
        operation.Warnings.ToList().ForEach(warning => s.Around.Warn(OneLine.Of(warning)));
        s.Output.WriteLine(s.Json ? JsonText.Of(operation) : OneLine.Of($"The {operation.Description} has ended: {operation.Error}"));
    }

    private static async Task ListAsync(Session s, CancellationToken ct) => Write(
        s,
        (await CallAsync(s, static (c, options) => c.ListAsync(new(), options), ct)).Operations,
        ["ID", "Operation", "Created", "State", "Size", "Details"],
        o =>
        [
            o.Id, o.Description, HumanTime.Ago(o.CreatedAt, s.Now), $"{o.State}".ToLowerInvariant(),
            o.TransferredBytes == 0 ? "-" : ByteSizes.Format((long)o.TransferredBytes),
            string.Join("; ", o.Warnings.Prepend(o.Step).Prepend(o.Error).Where(static text => text.Length > 0)),
        ]);

    private static async Task SchedulesAsync(Session s, CancellationToken ct)
    {
        BackupScheduleList list = await CallAsync(s, static (c, options) => c.ListSchedulesAsync(new(), options), ct);
        Write(
            s,
            list.Schedules,
            ["Volume", "Repository", "Schedule", "Keep", "Last Success", "Next", "Status"],
            b =>
            [
                b.Volume, b.Location, $"{b.Schedule} {b.TimeZone}".TrimEnd(), KeepOf(b),
                b.SucceededAt is null ? "never" : HumanTime.Ago(b.SucceededAt, s.Now), HumanTime.Ago(b.NextAt, s.Now), StatusOf(b, s.Now),
            ]);
        List<string> unprotected =
        [
            .. (await VolumeCommands.TryReadAllAsync(s, ct)).Where(static volume => volume.Copies.Any(static c => c.Services.Count > 0))
                .Select(static volume => volume.Name).Except(
                    list.Schedules.SelectMany(static schedule => schedule.Volumes.Append(schedule.Volume))),
        ];
        if (unprotected.Count > 0)
        {
            s.Around.Warn($"these volumes are in use, and have no scheduled backup: {UserText.List(unprotected)}");
        }
    }

    public static string KeepOf(BackupSchedule schedule) => schedule switch
    {
        { Retention: { } keep } => $"{keep.Daily} daily, {keep.Weekly} weekly, {keep.Monthly} monthly",
        { Keep: 0 } => "all",
        _ => $"{schedule.Keep}",
    };

    public static string StatusOf(BackupSchedule schedule, DateTimeOffset now) => schedule switch
    {
        { SuspendedBecause.Length: > 0 } => $"suspended: {schedule.SuspendedBecause}",
        { Error.Length: > 0 } => $"failed: {schedule.Error}",
        _ when schedule.OverdueAt.ToDateTimeOffset() <= now => "overdue",
        { Gap.Length: > 0 } => schedule.Gap,
        _ => "ok",
    };

    private static async Task SnapshotsAsync(Session s, CancellationToken ct)
    {
        var request = new ListBackupSnapshotsRequest
        {
            Volume = s.One(Name, VolumeCommands.NameMissing),
            Repository = BackupFlags.RepositoryOf(s, mayBeNew: false),
            NodeId = await BackupFlags.NodeIdAsync(s, Node, ct),
        };
        Write(
            s,
            (await CallAsync(s, (c, options) => c.ListSnapshotsAsync(request, options), ct)).Snapshots,
            ["ID", "Time", "Content", "Cluster", "Size"],
            static b =>
            [
                b.Id[..8], $"{b.CreatedAt.ToDateTimeOffset():u}", b.IsDump ? "dump" : "files", b.ClusterId,
                b.HasSizeBytes ? ByteSizes.Format((long)b.SizeBytes) : "-",
            ]);
    }

    public static void Write<T>(Session s, IEnumerable<T> rows, string[] header, Func<T, string[]> cells)
        where T : class, Google.Protobuf.IMessage
    {
        if (s.Json)
        {
            s.WriteJson(rows);
            return;
        }
        s.Output.Write(rows.Aggregate(
            TabText.ForList().Header(header), (table, row) => table.Line(string.Join('\t', cells(row).Select(OneLine.Of)))));
    }
}
