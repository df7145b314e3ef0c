using System.CommandLine;
using Skep.Coordination.Client;
using Skep.Coordination.Migration;
using Skep.Coordination.Migration.Files;
using Skep.Jute;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Coordination;

/// <summary><c>coordination import</c>: creates a tree from ZooKeeper's files.</summary>
internal static class ImportCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("DIR|FILE");
    private static readonly Option<string> Into = CommonFlags.Text(
        "--into", "Znode to import the tree into; created if missing (default \"/\")");
    private static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Read the files and report existing znodes, without changing anything",
    };
    private static readonly Option<bool> LowerCounters = new("--lower-counters")
    {
        Description =
            "Import even if the server cannot set the counters of sequential znodes; it may then fail to create sequential znodes",
    };
    private static readonly Option<bool> Overwrite = new("--overwrite")
    {
        Description = "Overwrite the data and ACL of existing znodes",
    };

    public static Command Make() => CoordinationRun.Command(
        "import",
        "Import znodes from ZooKeeper's data files. Reads the newest intact snapshot and the transaction logs after it, and skips "
        + "sessions, ephemeral znodes and /zookeeper",
        RunAsync, Words, DryRun, Into, LowerCounters, Overwrite);

    private static async Task RunAsync(CoordinationRun run, CancellationToken ct)
    {
        string[] places = run.Words(Words, 1, int.MaxValue, "DIR|FILE... (dataDir, and dataLogDir if there is one)");
        string into = run.Flags.GetValue(Into) is { } given ? CoordinationRun.Path(given) : "/";
        var directory = ZooKeeperDirectory.Read(places, run.Warn);
        var plan = ImportPlan.Of(directory.Tree, into);
        if (plan.IsSkepLeftOut)
        {
            run.Warn("/skep and all znodes below it are skipped, because Skep reserves this name");
        }
        await using CoordinationClient client = await run.ConnectAsync(ct);
        using var progress = new NodeProgress(run.Around, "created", plan.Nodes.Count);
        var importer = new Importer(client, plan, progress.Show);
        Dictionary<string, Stat> existing = await importer.FindExistingAsync(ct);

        // The znode that receives the tree may exist; the root always does.
        List<string> conflicts = [.. existing.Keys.Where(p => p != into).Order(StringComparer.Ordinal)];
        bool dryRun = run.Flags.GetValue(DryRun), overwrite = run.Flags.GetValue(Overwrite);
        if (!overwrite && existing.ContainsKey(into) && plan.Nodes[0].Node is var root
            && (root.Data?.Length > 0 || !root.Acl.SequenceEqual(SnapshotReader.OpenAcl)))
        {
            run.Warn($"{into} exists and keeps its data and ACL, although the root in the files has its own; --overwrite replaces them");
        }
        if (conflicts.Count > 0 && !overwrite && !dryRun)
        {
            throw new UserException(
                $"{Nodes(conflicts.Count)} already present, for example {conflicts[0]}: nothing was changed. Add --overwrite to replace "
                + "their data and ACLs, or --into to import the tree below another znode");
        }
        bool setsCounters = plan.Nodes.Any(static n => n.Counter > 0) && await CanSetCountersAsync(run, ct);
        if (!setsCounters && plan.HighCounters.Count > 0)
        {
            string far =
                $"the server cannot set the sequence counters below {Listed(plan.HighCounters)}: it would generate "
                + "names that already exist, and so fail to create new znodes";
            if (!dryRun && !run.Flags.GetValue(LowerCounters))
            {
                throw new UserException(
                    $"{far}. Nothing was changed. Skep's managers can set the counters if all of them are up and run the current "
                    + "version; --lower-counters imports without them");
            }
            run.Warn(far);
        }
        if (!dryRun)
        {
            try
            {
                await run.MakeParentsAsync(client, into, ct);
                await importer.RunAsync(existing, overwrite, setsCounters, ct);
            }
            catch (CoordinationException e)
            {
                string size = e.ErrorCode == ErrorCode.ConnectionLoss
                    && plan.Nodes.Any(static n => n.Node.Data?.Length > JuteFrame.DefaultMaxBytes - 1024)
                    ? " A znode has about 1 MiB of data or more, which servers reject by closing the connection." : "";
                throw new UserException(
                    $"{e.Message}. {importer.Done} of {plan.Nodes.Count} znodes were created; run the import again with --overwrite, or "
                    + $"remove them first.{size}");
            }
        }
        progress.Dispose();
        Report(run, directory, plan, plan.Nodes.Count - existing.Count, overwrite ? existing.Count : conflicts.Count, dryRun);
    }

    private static async Task<bool> CanSetCountersAsync(CoordinationRun run, CancellationToken ct)
    {
        await using CoordinationClient client = await run.ConnectAsync(ct);
        return await Sequences.CanBeSetAsync(client, ct);
    }

    private static string Listed(IReadOnlyCollection<string> paths)
    {
        const int shown = 10;
        return string.Join(", ", paths.Order(StringComparer.Ordinal).Take(shown))
            + (paths.Count > shown ? $" and {paths.Count - shown:N0} more" : "");
    }

    private static void Report(CoordinationRun run, ZooKeeperDirectory directory, ImportPlan plan, int made, int existed, bool dryRun)
    {
        if (run.Json)
        {
            run.WriteJsonObject(w =>
            {
                w.WriteString("snapshot", directory.Snapshot);
                w.WriteNumber("transactions", directory.Transactions);
                w.WriteString("zxid", $"0x{directory.Tree.LastZxid:x}");
                w.WriteString("into", plan.Into);
                w.WriteNumber("made", made);
                w.WriteNumber("existed", existed);
                w.WriteNumber("data_bytes", plan.DataBytes);
                w.WriteNumber("ephemerals_left_out", plan.Ephemerals);
                w.WriteNumber("sessions_left_out", plan.Sessions);
                w.WriteBoolean("dry_run", dryRun);
            });
            return;
        }
        run.Output.WriteLine(
            $"Read {directory.Snapshot ?? "no snapshot"} and {directory.Transactions:N0} transactions after it, up to zxid "
            + $"0x{directory.Tree.LastZxid:x}.");
        run.Output.WriteLine(
            $"{(dryRun ? "Would create" : "Created")} {made:N0} "
            + $"znodes{(existed > 0 ? $"{(dryRun ? ", found" : " and replaced")} {existed:N0} existing ones" : "")} with "
            + $"{plan.DataBytes:N0} bytes below {plan.Into}; skipped {plan.Ephemerals:N0} ephemeral znodes and "
            + $"{plan.Sessions:N0} sessions.");
    }

    private static string Nodes(int count) => count == 1 ? "1 znode is" : $"{count:N0} znodes are";
}
