using Skep.Coordination.Client;
using Skep.TestEngine;

namespace Skep.Acceptance.Coordination;

/// <summary>No lock-in: <c>swarmctl</c> takes a tree from ZooKeeper's files to Skep, and back.</summary>
public sealed class In_from_ZooKeeper_and_out_again
{
    private const int Seed = 4712;

    [Fact]
    public async Task What_ZooKeeper_stored_Skep_serves_and_another_ZooKeeper_starts_from()
    {
        using var first = RealZooKeeper.StartOrSkip("maxClientCnxns=0\n");
        await using SkepServers skep = await SkepServers.StartAsync(1, ["--coordination-words", "srvr,dump,cons"]);
        List<string> original;
        await using (CoordinationClient client = await ConnectAsync($"127.0.0.1:{first.Port}"))
        {
            await Trees.FillAsync(client, Seed);
            await client.CreateAsync("/greeting", "hello"u8.ToArray());
            original = await Trees.DescribeAsync(client);
            first.Stop();
        }

        Assert.Contains($"{original.Count - 1}", await RunAsync(skep, "import", first.DataDirectory), StringComparison.Ordinal);
        await using CoordinationClient reader = await ConnectAsync(skep.Connect);
        Assert.Equal(original, Imported(await Trees.DescribeAsync(reader)));
        Assert.Contains("greeting\n", await RunAsync(skep, "ls", "/"), StringComparison.Ordinal);
        Assert.Equal("hello", await RunAsync(skep, "get", "/greeting"));
        Assert.Matches(@"(?m)^Data +: 5 bytes$", await RunAsync(skep, "stat", "/greeting"));

        await reader.CreateAsync("/here", mode: CreateMode.Ephemeral);
        Assert.Matches($@"(?m)^0x{reader.SessionId:x}\s+30000 ms\s+127\.0\.0\.1:\d+\s+/here$", await RunAsync(skep, "sessions"));

        await reader.DeleteAsync("/here");
        string directory = Directory.CreateDirectory(Path.Combine(Path.GetDirectoryName(first.DataDirectory)!, "exported")).FullName;
        List<string> served = await Trees.DescribeAsync(reader, withStat: true);
        await RunAsync(skep, "export", directory, "--auth", "digest:ann:secret");
        using var last = RealZooKeeper.StartOrSkip(prepare: data => Directory.Move(directory, data));
        await using CoordinationClient judge = await ConnectAsync($"127.0.0.1:{last.Port}");

        // The root counts its children: Skep's own part stays behind.
        Assert.Equal(Imported(served).Skip(1), (await Trees.DescribeAsync(judge, withStat: true)).Skip(1));
    }

    [Fact]
    public async Task A_queue_continues_where_it_was_however_many_jobs_it_has_had()
    {
        await using SkepServers skep = await SkepServers.StartAsync(3);
        await using CoordinationClient client = await ConnectAsync(skep.Connect.Split(',')[0]);
        await client.CreateAsync("/jobs");
        await Wait.Until("all managers say that they can", async () =>
        {
            await client.RaiseSequenceAsync("/jobs", 2_000_000_000);
            return true;
        });
        Assert.Equal("/jobs/job-2000000000", (await client.CreateAsync("/jobs/job-", mode: CreateMode.PersistentSequential)).Path);
        string directory = Directory.CreateTempSubdirectory("skep-queue-").FullName;
        try
        {
            await RunAsync(skep, "export", directory);
            await RunAsync(skep, "import", directory, "--into", "/copy");
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
        foreach (string server in skep.Connect.Split(','))
        {
            await using CoordinationClient any = await ConnectAsync(server);
            Assert.StartsWith(
                "/copy/jobs/job-200000000",
                (await any.CreateAsync("/copy/jobs/job-", mode: CreateMode.PersistentSequential)).Path,
                StringComparison.Ordinal);
        }
        Assert.Equal(4, (await client.GetChildrenAsync("/copy/jobs")).Children.Count);
    }

    // Skep's own part of the tree was there before.
    private static IEnumerable<string> Imported(List<string> tree) =>
        tree.Where(static l => !l.StartsWith("/skep", StringComparison.Ordinal));

    private static async Task<string> RunAsync(SkepServers skep, params string[] command) =>
        (await Shell.RunAsync(Programs.Swarmctl, ["coordination", .. command, "--server", skep.Connect])).Ok;

    private static Task<CoordinationClient> ConnectAsync(string server) =>
        CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { Servers = [server], Auth = [Trees.Ann], ConnectTimeout = TimeSpan.FromSeconds(60) });
}
