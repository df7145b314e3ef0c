using System.CommandLine;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using static Swarmctl.Volumes.BackupFlags;
using static Swarmctl.Volumes.OperationCalls;

namespace Swarmctl.Volumes;

/// <summary><c>swarmctl volume backup</c></summary>
internal static class BackupCommand
{
    private static readonly Argument<string[]> Name = CommandFactory.Words("VOLUME");
    public static readonly Option<string> Output = CommonFlags.Text("--output", "Write the backup to this file", "file").Alias("-o");
    public static readonly Option<bool> Force = new("--force", "-f") { Description = "Overwrite the file if it exists" };
    private static readonly Option<string> Dump = CommonFlags.Text(
        "--command", "Back up the output of this shell command in the running task, such as pg_dump, instead of stopping the task");

    public static Command Make() => CommandFactory.Make(
        "backup", "Back up a volume to an encrypted file or repository; without either, run its scheduled backup now", RunAsync,
        Name, Output, Force, Repository, PassphraseFile, Dump, Service, Schedule, BackupFlags.TimeZone, Keep, MaxDowntime, Detach);

    /// <summary>Backs up to the destination that the flags name.</summary>
    public static Task RunAsync(Session s, BackupVolumeRequest request, CancellationToken ct)
    {
        request.File = s.Has(Output);
        if (!request.File)
        {
            return ToRepositoryAsync(s, request, ct);
        }
        Refuse(s, "to a backup to a file", Repository, Schedule, BackupFlags.TimeZone, Keep, Detach);
        return new BackupFile(s, TextOf(s, Output)).SaveAsync(request, s.Flags.GetValue(Force), ct);
    }

    /// <summary>Starts a backup to a repository, or changes its schedule.</summary>
    public static async Task ToRepositoryAsync(Session s, BackupVolumeRequest request, CancellationToken ct)
    {
        string schedule = TextOf(s, Schedule), subject = VolumeBackups.Subject(request.Volume);
        if (schedule == "off")
        {
            BackupSchedule removed =
                await CallAsync(s, (c, options) => c.RemoveScheduleAsync(new() { Volume = request.Volume }, options), ct);
            s.Output.WriteLine(s.Json ? JsonText.Of(removed) : $"Removed the backup schedule of {subject}; its snapshots remain");
            return;
        }
        Refuse(s, "without --repository", s.Has(Repository) ? [] : [Schedule, Keep]);
        Refuse(s, "without --repository or --output", s.Has(Repository) ? [] : [Dump, MaxDowntime]);
        Refuse(s, "without --schedule", s.Has(Schedule) ? [] : [BackupFlags.TimeZone]);
        request.Repository = RepositoryOf(s, mayBeNew: true);
        request.Keep = uint.CreateSaturating(s.Flags.GetValue(Keep));
        if (schedule.Length == 0)
        {
            await FinishAsync(s, await CallAsync(s, (c, options) => c.BackupAsync(request, options), ct), ct);
            return;
        }
        var change = new SetBackupScheduleRequest { Backup = request, Schedule = schedule, TimeZone = TextOf(s, BackupFlags.TimeZone) };
        BackupSchedule set = await CallAsync(s, (c, options) => c.SetScheduleAsync(change, options), ct);
        s.Output.WriteLine(s.Json ? JsonText.Of(set) : $"The next backup of {subject} is at {set.NextAt.ToDateTimeOffset():u}");
    }

    private static Task RunAsync(Session s, CancellationToken ct)
    {
        var request = new BackupVolumeRequest
        {
            Volume = s.One(Name, VolumeCommands.NameMissing),
            Command = TextOf(s, Dump),
            Service = TextOf(s, Service),
            MaxDowntime = DowntimeOf(s),
        };
        Refuse(s, s.Has(Dump) ? "to a command, which stops no task" : "without --command", s.Has(Dump) ? MaxDowntime : Service);
        return RunAsync(s, request, ct);
    }
}
