using Skep.Coordination.Client;
using Skep.Coordination.Migration;
using Skep.Coordination.Migration.Files;
using Skep.Jute;
using Skep.TestEngine;

namespace Swarmctl.Tests.Coordination;

/// <summary>Queues that have had more jobs than an import can make creations for.</summary>
[Needs("zookeeper", "default-jre-headless")]
public sealed class Counters_that_are_far_on : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("swarmctl-counters-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Nothing_is_imported_into_a_server_that_cannot_set_counters_unless_requested()
    {
        var tree = StoredTree.Empty();
        foreach (string queue in (string[])["/jobs", "/mails"])
        {
            tree.Add(queue, new StoredNode { Acl = SnapshotReader.OpenAcl, Creations = 5_000_000 });
            tree.Add($"{queue}/job-0004999999", new StoredNode { Acl = SnapshotReader.OpenAcl });
        }
        using (FileStream file = File.Create(Path.Combine(_directory, "snapshot.5")))
        {
            SnapshotWriter.Write(tree, file);
        }
        using var server = RealZooKeeper.StartOrSkip("maxClientCnxns=0\n");
        await using CoordinationClient client = await CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { Servers = [$"127.0.0.1:{server.Port}"], ConnectTimeout = TimeSpan.FromSeconds(60) });
        var command = new Command($"127.0.0.1:{server.Port}");

        string refused = await command.ErrorAsync("import", _directory);
        Assert.Contains(
            "the server cannot set the sequence counters below /jobs, /mails:", refused, StringComparison.Ordinal);
        Assert.Contains("--lower-counters imports without them", refused, StringComparison.Ordinal);
        Assert.Equal(["zookeeper"], (await client.GetChildrenAsync("/")).Children);

        foreach (string flag in (string[])["--dry-run", "--lower-counters"])
        {
            (int exitCode, _, string warning) = await command.RunAsync("", "import", _directory, flag);
            Assert.Equal(0, exitCode);
            Assert.StartsWith("Warning: the server cannot set", warning, StringComparison.Ordinal);
        }
        Assert.Equal(["jobs", "mails", "zookeeper"], (await client.GetChildrenAsync("/")).Children.Order());
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(5, 2)]
    [InlineData(2_000_000_000, 1_000)]
    [InlineData(int.MaxValue, 1)]
    public void What_clients_see_of_a_counter_tells_it(int made, int children) =>
        Assert.Equal(made, Sequences.Next(new Stat(0, 0, 0, 0, 0, unchecked((made * 2) - children), 0, 0, 0, children, 0)));
}
