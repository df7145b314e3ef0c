using System.CommandLine;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Volumes;
using static Swarmctl.Volumes.BackupFlags;

namespace Swarmctl.Streams;

/// <summary><c>streams backup</c> and <c>restore</c>. To the managers, the topics are one volume.</summary>
internal static class RecordBackupCommands
{
    private static readonly Argument<string[]> Topics = CommandFactory.Words("TOPIC");
    private static readonly Option<bool> Replace = new("--replace")
    {
        Description = "Replace existing topics; their records are kept under other names",
    };
    private static readonly Option<string> Prefix =
        CommonFlags.Text("--prefix", "Restore under names with this prefix, and without the offsets of groups");
    private static readonly Option<string[]> Settings = CommonFlags.List("--config", "Topic setting to override (key=value)");
    private static readonly Option<ulong> SkipOffsets = CommonFlags.Count(
        "--skip-offsets", "Offsets to leave unused before new records (default: 1 billion, and 10,000 per second since the backup)");

    public static Command Backup() => CommandFactory.Make(
        "backup", "Back up topics to an encrypted file or repository: names, prefixes such as 'shop-*', or all if none is specified",
        BackUpAsync, Topics, BackupCommand.Output, BackupCommand.Force, Repository, PassphraseFile, Schedule, BackupFlags.TimeZone, Keep,
        OperationCalls.Detach);

    public static Command Restore() => CommandFactory.Make(
        "restore", "Restore topics from a file or repository; without either, from that of the backup schedule", RestoreAsync,
        Topics, RestoreCommand.Input, Repository, PassphraseFile, RestoreCommand.Snapshot, Replace, Prefix, Settings, SkipOffsets,
        OperationCalls.Detach);

    private static Task BackUpAsync(Session s, CancellationToken ct)
    {
        var selection = new StreamsSelection { Topics = { s.Flags.GetValue(Topics) ?? [] } };
        if (selection.Topics.Count > 0 && !s.Has(BackupCommand.Output) && !s.Has(Repository))
        {
            throw new UserException("specify --output or --repository, or no topic to run the scheduled backup now");
        }
        return BackupCommand.RunAsync(s, new() { Volume = VolumeBackups.Streams, Streams = selection }, ct);
    }

    private static Task RestoreAsync(Session s, CancellationToken ct)
    {
        var selection = new StreamsSelection
        {
            Topics = { s.Flags.GetValue(Topics) ?? [] },
            Replace = s.Flags.GetValue(Replace),
            Prefix = TextOf(s, Prefix),
        };
        foreach ((string name, string value) in TopicCommands.Pairs(s.Flags.GetValue(Settings) ?? []))
        {
            selection.Settings[name] = value;
        }
        if (s.Has(SkipOffsets))
        {
            selection.SkipOffsets = long.CreateSaturating(s.Flags.GetValue(SkipOffsets));
        }
        return RestoreCommand.RunAsync(s, new() { Volume = VolumeBackups.Streams, Streams = selection }, ct);
    }
}
