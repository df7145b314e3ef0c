using System.CommandLine;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using static Swarmctl.Volumes.BackupFlags;
using static Swarmctl.Volumes.OperationCalls;

namespace Swarmctl.Volumes;

/// <summary><c>swarmctl volume restore</c></summary>
internal static class RestoreCommand
{
    private static readonly Argument<string[]> Name = CommandFactory.Words("VOLUME");
    public static readonly Option<string> Input = CommonFlags.Text("--input", "Read the backup from this file", "file").Alias("-i");
    private static readonly Option<string> From = CommonFlags.Text("--from", "Restore the backup of this other volume", "volume");
    public static readonly Option<string> Snapshot = CommonFlags.Text("--snapshot", "Snapshot to restore (default: the latest)", "id");
    public static readonly Option<string> Node = CommonFlags.Text("--node", "Node for the volume (default: its present one)", "node");
    public static readonly Option<bool> Replace = new("--replace")
    {
        Description = "Replace an existing volume's data, and restart its tasks; the earlier data is kept",
    };
    private static readonly Option<string> Load = CommonFlags.Text(
        "--command", "Pass a command's backup to this shell command in the running task, such as psql");

    public static Command Make() => CommandFactory.Make(
        "restore", "Restore a volume from a file or repository; without either, from that of its backup schedule", RunAsync,
        Name, Input, Repository, PassphraseFile, From, Snapshot, Node, Replace, Load, Service, Detach);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        var request = new RestoreVolumeRequest
        {
            Volume = s.One(Name, VolumeCommands.NameMissing),
            Command = TextOf(s, Load),
            Service = TextOf(s, Service),
            Source = TextOf(s, From),
            NodeId = await NodeIdAsync(s, Node, ct),
            Replace = s.Flags.GetValue(Replace),
        };
        await RunAsync(s, request, ct);
    }

    /// <summary>Restores from the source that the flags name.</summary>
    public static async Task RunAsync(Session s, RestoreVolumeRequest request, CancellationToken ct)
    {
        (request.File, request.Snapshot) = (s.Has(Input), TextOf(s, Snapshot));
        if (request.File)
        {
            Refuse(s, "to a restore from a file", Repository, From, Snapshot, Detach);
            await new BackupFile(s, TextOf(s, Input)).RestoreAsync(request, ct);
            return;
        }
        request.Repository = RepositoryOf(s, mayBeNew: false);
        await FinishAsync(s, await CallAsync(s, (c, options) => c.RestoreAsync(request, options), ct), ct);
    }
}
