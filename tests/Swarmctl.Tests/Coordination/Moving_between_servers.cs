using System.Text.Json;
using Skep.Coordination.Client;
using Skep.Coordination.Migration;
using Skep.Coordination.Migration.Files;
using Skep.TestEngine;

namespace Swarmctl.Tests.Coordination;

[Needs("zookeeper", "default-jre-headless")]
public sealed class Moving_between_servers
{
    private const int Seed = 4711;

    // Snapshots and new logs every few writes, while writes go on.
    private const string ManySnapshots = "snapCount=200\nsnapshot.compression.method=snappy\nmaxClientCnxns=0\n";

    // Of the password "admin".
    private const string SuperDigest = "super:xQJmxLMiHGwaqBvst5y6rkB6HQs=";

    [Fact]
    public async Task What_one_ZooKeeper_stored_another_serves_and_a_third_starts_from()
    {
        using var first = RealZooKeeper.StartOrSkip(ManySnapshots);
        using var second = RealZooKeeper.StartOrSkip($"DigestAuthenticationProvider.superDigest={SuperDigest}\nmaxClientCnxns=0\n");
        List<string> original;
        string next;
        await using (CoordinationClient client = await ConnectAsync(first))
        {
            await Trees.FillAsync(client, Seed);
            original = await Trees.DescribeAsync(client);
            first.Stop();
            next = "/queue/entry-0000000040";
        }

        // The whole, into an empty server, by someone who has no right to most of it.
        await using CoordinationClient reader = await ConnectAsync(second);
        var command = new Command($"127.0.0.1:{second.Port}");
        await command.OutputAsync("import", first.DataDirectory, "--dry-run");
        Assert.Equal(["zookeeper"], (await reader.GetChildrenAsync("/")).Children);
        using (var report = JsonDocument.Parse(await command.OutputAsync("import", first.DataDirectory, "--format", "json")))
        {
            Assert.Equal(original.Count - 1, report.RootElement.GetProperty("made").GetInt32());
            Assert.InRange(report.RootElement.GetProperty("ephemerals_left_out").GetInt32(), 5, 100);
            Assert.Contains("snapshot.", report.RootElement.GetProperty("snapshot").GetString(), StringComparison.Ordinal);
            Assert.InRange(report.RootElement.GetProperty("transactions").GetInt32(), 1, 2000);
        }
        Assert.Equal(original, await Trees.DescribeAsync(reader));
        Assert.Equal(Kinds(first), Kinds(second));

        // Again: not without a word, and elsewhere.
        Assert.Contains(
            "are already present, for example /big", await command.ErrorAsync("import", first.DataDirectory), StringComparison.Ordinal);
        await command.OutputAsync("import", first.DataDirectory, "--into", "/deep/copy");
        Assert.Equal(original, await Trees.DescribeAsync(reader, "/deep/copy"));
        await command.OutputAsync("rm", "-r", "/deep", "--auth", "digest:super:admin");
        Assert.Null(await reader.ExistsAsync("/deep"));
        await reader.SetDataAsync("/big", default);
        await command.OutputAsync("import", first.DataDirectory, "--overwrite", "--auth", "digest:super:admin");
        Assert.Equal(
            original.Where(static l => !l.Contains(" null ", StringComparison.Ordinal)),
            (await Trees.DescribeAsync(reader)).Where(l => original.Contains(l)));

        // From there into a snapshot, from which a third starts.
        List<string> copied = await Trees.DescribeAsync(reader, withStat: true);
        string directory = Directory.CreateTempSubdirectory("swarmctl-export-").FullName;
        try
        {
            (int exitCode, string output, string warning) = await command.RunAsync("", "export", directory, "--auth", "digest:ann:secret");
            Assert.Equal(0, exitCode);
            Assert.Equal("", warning);
            Assert.Contains($"Saved {copied.Count} znodes", output, StringComparison.Ordinal);
            Assert.Contains("not empty", await command.ErrorAsync("export", directory), StringComparison.Ordinal);
            string link = Path.Combine(directory, "link");
            File.CreateSymbolicLink(link, "/dev/null");
            Assert.Equal(0, (await command.RunAsync("", "export", link, "--auth", "digest:ann:secret")).ExitCode);
            Assert.Equal("/dev/null", new FileInfo(link).LinkTarget);
            File.Delete(link);
            using var third = RealZooKeeper.StartOrSkip(prepare: data => Directory.Move(directory, data));
            await using CoordinationClient last = await ConnectAsync(third);
            Assert.Equal(copied, await Trees.DescribeAsync(last, withStat: true));
            Assert.Equal(next, (await last.CreateAsync("/queue/entry-", mode: CreateMode.PersistentSequential)).Path);
        }
        finally
        {
            if (Directory.Exists(directory))
            {
                Directory.Delete(directory, recursive: true);
            }
        }

        Assert.Contains("--coordination-words", await command.ErrorAsync("sessions"), StringComparison.Ordinal);

        // Who may not read all of it saves nothing.
        string refused = await command.ErrorAsync("export", Path.Combine(Path.GetTempPath(), $"snapshot-{Guid.NewGuid():N}"));
        Assert.Contains("hides the password digests", refused, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_export_is_outdated_by_a_change_to_a_saved_znode_and_not_by_a_session_that_ends()
    {
        using var server = RealZooKeeper.StartOrSkip();
        await using CoordinationClient client = await ConnectAsync(server);
        await using CoordinationClient other = await ConnectAsync(server);
        async Task<bool> IsOutdatedByAsync(Func<Task> change)
        {
            // The tree has only its root, so progress is reported once, after the root was read.
            var export = new TreeExport(client, _ => Task.Run(change).GetAwaiter().GetResult());
            await export.RunAsync("/", default);
            Assert.True(export.TransactionsMeanwhile > 0);
            return export.IsOutdated;
        }

        Assert.False(await IsOutdatedByAsync(() => other.DisposeAsync().AsTask()));
        Assert.True(await IsOutdatedByAsync(() => client.SetDataAsync("/", "new"u8.ToArray())));
        Assert.True(await IsOutdatedByAsync(() => client.CreateAsync("/new")));
    }

    // What the protocol does not tell, the files do.
    private static List<string> Kinds(RealZooKeeper server) =>
        [.. ZooKeeperDirectory.Read([server.DataDirectory], Assert.Fail).Tree.Nodes
            .Where(static n => n.Value.Kind is not (NodeKind.Ephemeral or NodeKind.Persistent))
            .Select(static n => $"{n.Key} {n.Value.Kind} {n.Value.TtlMs}").Order(StringComparer.Ordinal)];

    private static async Task<CoordinationClient> ConnectAsync(RealZooKeeper server) => await CoordinationClient.ConnectAsync(
        new CoordinationClientOptions
        {
            Servers = [$"127.0.0.1:{server.Port}"],
            Auth = [Trees.Ann],
            ConnectTimeout = TimeSpan.FromSeconds(60),
        });
}
