using System.CommandLine;
using Skep.Coordination.Client;
using Skep.Coordination.Migration;
using Skep.Coordination.Migration.Files;
using Swarmctl.Connection;
using Swarmctl.Files;
using Swarmctl.Flags;

namespace Swarmctl.Coordination;

/// <summary><c>coordination export</c>: saves the tree as a snapshot in ZooKeeper's format.</summary>
internal static class ExportCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("FILE|DIR PATH");
    private static readonly Option<bool> Force = new("--force", "-f") { Description = "Overwrite the file if it exists" };

    public static Command Make() => CoordinationRun.Command(
        "export",
        "Save the tree as a snapshot that ZooKeeper can start from. The znodes are read one after another, so this is not a "
        + "point-in-time snapshot. Sessions and ephemeral znodes are skipped; container and TTL znodes become persistent, because the "
        + "protocol does not distinguish them",
        RunAsync, Words, Force);

    private static async Task RunAsync(CoordinationRun run, CancellationToken ct)
    {
        string[] words = run.Words(Words, 1, 2, "FILE|DIR [PATH]");
        string from = words.Length == 2 ? CoordinationRun.Path(words[1]) : "/";
        string? directory = Directory(words[0]);
        bool force = run.Flags.GetValue(Force);
        CheckFree(words[0], directory, force);
        await using CoordinationClient client = await run.ConnectAsync(ct);
        using var progress = new NodeProgress(run.Around, "read", null);
        var export = new TreeExport(client, progress.Show);
        await export.RunAsync(from, ct);
        progress.Dispose();
        string file = directory is null ? words[0] : Path.Combine(directory, $"snapshot.{export.Tree.LastZxid:x}");
        Save(file, export.Tree, force, run.Around);
        Report(run, file, export);
    }

    // ZooKeeper keeps its files in this subdirectory of its dataDir.
    private static string? Directory(string given) => !System.IO.Directory.Exists(given) && !given.EndsWith('/') ? null
        : Path.GetFileName(Path.TrimEndingDirectorySeparator(given)) == "version-2" ? given : Path.Combine(given, "version-2");

    private static void CheckFree(string given, string? directory, bool force)
    {
        if (directory is null)
        {
            OutputFile.CheckFree(given, force);
        }

        // ZooKeeper would start from the newest snapshot there, and apply logs of another history to it.
        if (directory is not null && System.IO.Directory.Exists(directory)
            && System.IO.Directory.EnumerateFileSystemEntries(directory).Any())
        {
            throw new UserException($"{directory} is not empty: ZooKeeper would mix its files with the snapshot; specify a new directory");
        }
    }

    private static void Save(string path, StoredTree tree, bool force, CommandEnvironment around)
    {
        try
        {
            if (Path.GetDirectoryName(path) is { Length: > 0 } directory)
            {
                System.IO.Directory.CreateDirectory(directory);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException($"{path} cannot be written: {e.Message}");
        }
        OutputFile.Write(path, OutputFile.Secret, force, around, file => SnapshotWriter.Write(tree, file));
    }

    private static void Report(CoordinationRun run, string file, TreeExport export)
    {
        const int kept = 3;
        int nodes = export.Tree.Nodes.Count - kept;
        if (export.IsOutdated)
        {
            run.Warn(
                $"clients changed the tree during the export ({export.TransactionsMeanwhile:N0} transactions): "
                + "this is not a point-in-time snapshot");
        }
        if (run.Json)
        {
            run.WriteJsonObject(w =>
            {
                w.WriteString("file", file);
                w.WriteString("zxid", $"0x{export.Tree.LastZxid:x}");
                w.WriteNumber("nodes", nodes);
                w.WriteNumber("data_bytes", export.DataBytes);
                w.WriteNumber("ephemerals_left_out", export.Ephemerals);
                w.WriteNumber("transactions_meanwhile", export.TransactionsMeanwhile);
                w.WriteNumber("changed_meanwhile", export.Changed);
            });
            return;
        }
        run.Output.WriteLine(
            $"Saved {nodes:N0} znodes with {export.DataBytes:N0} bytes in {file}, as of zxid 0x{export.Tree.LastZxid:x}; skipped "
            + $"{export.Ephemerals:N0} ephemeral znodes.");
        if (Path.GetFileName(file) != $"snapshot.{export.Tree.LastZxid:x}")
        {
            run.Output.WriteLine(
                $"To start ZooKeeper from it, name it snapshot.{export.Tree.LastZxid:x} and put it into the subdirectory version-2 "
                + "of ZooKeeper's dataDir.");
        }
    }
}
