using System.CommandLine;
using System.Globalization;
using Grpc.Core;
using Skep.Api;
using Skep.Api.Backups;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Files;
using Swarmctl.Output;
using Swarmctl.Volumes;

namespace Swarmctl.Clusters;

/// <summary><c>cluster backup</c>: writes the cluster's whole state into an encrypted file, or shows the header of such a file.</summary>
internal static class ClusterBackupCommand
{
    // More than a header has. A pipe cannot be read twice, so the header must be in the first bytes read.
    private const int HeadBytes = 80 * 1024;

    private static readonly Argument<string[]> Words = CommandFactory.Words("file");
    private static readonly Option<string> Output = new("--output", "-o") { Description = "The backup file, in place of the argument" };
    private static readonly Option<bool> Now = new("--now") { Description = "Run the scheduled backup now" };
    private static readonly Option<bool> WithUnlockKey = new("--with-unlock-key")
    {
        Description = "Encrypt the backup with the cluster's unlock key (managers must be autolocked)",
    };
    private static readonly Option<bool> Force = new("--force", "-f") { Description = "Overwrite the file if it exists" };
    private static readonly Option<bool> Inspect = new("--inspect")
    {
        Description = "Show the header of an existing backup, and check that it is not truncated; this needs no key",
    };

    public static Command Make() => CommandFactory.Make(
        "backup", "Back up the cluster state to an encrypted file or repository", RunAsync,
        Words, Output, Force, Inspect, BackupFlags.PassphraseFile, WithUnlockKey,
        BackupFlags.Repository, BackupFlags.Schedule, BackupFlags.TimeZone, BackupFlags.Keep, Now, OperationCalls.Detach);

    private static Task RunAsync(Session s, CancellationToken ct)
    {
        Option[] forRepository = [BackupFlags.Repository, BackupFlags.Schedule, Now];
        bool hasArgument = s.Flags.GetValue(Words) is [_, ..];
        if (hasArgument && s.Has(Output))
        {
            throw new UserException("expected one file: as the argument, or with --output");
        }
        if (!hasArgument && !s.Has(Output) && forRepository.Any(s.Has))
        {
            BackupFlags.Refuse(s, "to a repository", Force, Inspect, WithUnlockKey);
            BackupFlags.Refuse(s, "with --schedule; set the schedule first", s.Has(BackupFlags.Schedule) ? [Now] : []);
            return BackupCommand.ToRepositoryAsync(s, new() { Volume = VolumeBackups.Cluster }, ct);
        }
        BackupFlags.Refuse(s, "to a backup to a file", [.. forRepository, BackupFlags.TimeZone, BackupFlags.Keep, OperationCalls.Detach]);
        string path = s.Flags.GetValue(Output) ?? s.One(
            Words, "file missing: specify the backup file, for example swarmctl cluster backup cluster.skep");
        if (s.Flags.GetValue(Inspect))
        {
            Show(s, path, ReadHeader(path));
            return Task.CompletedTask;
        }
        if (s.Has(BackupFlags.PassphraseFile) && s.Flags.GetValue(WithUnlockKey))
        {
            throw new UserException(
                "a backup is encrypted with a passphrase or with the unlock key: specify --passphrase-file or --with-unlock-key");
        }
        OutputFile.CheckFree(path, s.Flags.GetValue(Force));
        return SaveAsync(s, path, ct);
    }

    private static async Task SaveAsync(Session s, string path, CancellationToken ct)
    {
        BackupRequest request = s.Flags.GetValue(WithUnlockKey)
            ? new BackupRequest { UnlockKey = true }
            : new BackupRequest { Passphrase = BackupFlags.Passphrase(s, isNew: true) };
        if (BackupSecret.HasInvalidText(request.Passphrase))
        {
            s.Around.Warn(BackupFile.NotUtf8);
        }
        using AsyncServerStreamingCall<BackupPiece> call = new Managers.ManagersClient(s.Connection.Invoker).Backup(
            request, cancellationToken: ct);
        using var head = new MemoryStream();
        long size = await OutputFile.WriteAsync(
            path,
            OutputFile.Secret,
            s.Flags.GetValue(Force),
            s.Around,
            async file =>
            {
                while (await call.ResponseStream.MoveNext(ct))
                {
                    ReadOnlyMemory<byte> piece = call.ResponseStream.Current.Data.Memory;
                    await file.WriteAsync(piece, ct);
                    head.Write(piece.Span[..(int)Math.Min(piece.Length, HeadBytes - head.Length)]);
                }
            });
        head.Position = 0;
        BackupHeader header = ReadHeader(path, head);
        if (header.SkepVersion is ['0', '.', '1' or '2', '.', ..])
        {
            s.Around.Warn($"the leader runs Skep {header.SkepVersion}, whose backups do not include coordination's znodes");
        }
        if (s.Json)
        {
            s.WriteJson(header);
            return;
        }
        s.Output.WriteLine($"{path}: cluster {header.ClusterId} at index {header.Index}, {size} bytes, encrypted with {KeyOf(header)}");
    }

    private static BackupHeader ReadHeader(string path)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            BackupHeader header = ReadHeader(path, file);
            BackupFormat.CheckLength(file);
            return header;
        }
        catch (BackupException e)
        {
            throw new UserException($"{path}: {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException($"{path} cannot be read: {e.Message}");
        }
    }

    private static BackupHeader ReadHeader(string path, Stream file)
    {
        try
        {
            return BackupFormat.ReadHeader(file) is { Volume: "" } header ? header
                : throw new UserException($"{path} is the backup of a volume, not of a cluster; see swarmctl volume restore");
        }
        catch (BackupException e)
        {
            throw new UserException($"{path}: {e.Message}");
        }
    }

    private static void Show(Session s, string path, BackupHeader header)
    {
        if (s.Json)
        {
            s.WriteJson(header);
            return;
        }
        s.Output.Write(TabText.ForObject()
            .Line($"File\t: {path}")
            .Line($"Cluster\t: {header.ClusterId}")
            .Line($"Index\t: {header.Index}")
            .Line(
                $"Taken\t: {header.CreatedAt?.ToDateTimeOffset().ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture)} "
                + $"({HumanTime.Ago(header.CreatedAt, s.Now)})")
            .Line($"By manager\t: {header.NodeId}")
            .Line($"Skep version\t: {header.SkepVersion}")
            .Line($"Znodes\t: {(header.HasCoordination ? "included" : "not included")}")
            .Line($"Encrypted to\t: {KeyOf(header)}"));
    }

    private static string KeyOf(BackupHeader header) =>
        header.KeyKind == BackupHeader.Types.KeyKind.UnlockKey ? "the cluster's unlock key" : "a passphrase";
}
