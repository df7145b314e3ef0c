using Confluent.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>Of three managers, the two without a broker die. The third one and a worker have the replicas.</summary>
public sealed class Managers_without_a_quorum
{
    [Fact]
    public async Task Leave_writes_and_reads_to_the_leaders_and_stop_groups_new_topics_and_elections_until_they_are_back()
    {
        await using SkepCluster c = await Brokers.StartAsync(1);
        string token = await c.ManagerTokenAsync();
        Daemon[] managers = [c.JoinManager("node-2", token), c.JoinManager("node-3", token)];
        Daemon worker = c.Join("node-4", await c.WorkerTokenAsync(), Brokers.Flags());
        await c.ReachableAsync(3);
        string server = Brokers.AddressOf(c.Manager);
        Task<Said> StreamsAsync(params string[] arguments) => c.CtlAsync(["streams", .. arguments, "--server", server]);
        Task<Said> KcatAsync(string? input, params string[] arguments) => Shell.RunAsync("kcat", ["-b", server, "-q", .. arguments], input);
        await Wait.Until(
            "both brokers take replicas",
            async () => (await StreamsAsync("create", "orders", "--partitions", "2", "--replicas", "2")).Exit == 0, c.LogsAsync);
        _ = (await StreamsAsync("create", "steady", "--replicas", "2")).Ok;
        var report = new FaultReport(c, "orders") { Asked = c.Manager };
        await report.IsHealthyAsync();
        await using var traffic = new SteadyTraffic(server, [new TopicPartition("steady", 0)]);
        await Wait.Until("the idempotent producer has its id", async () => (await StreamsAsync("consume", "steady")).Ok.Length > 0);
        await Task.WhenAll(managers.Select(static m => m.KillAsync()));
        await report.MeasuresAsync(worker, "skep_streams_managers_connected", static v => v == 0);
        await report.SaysAsync("is unknown, because the managers");
        Assert.DoesNotContain("is healthy", await report.WhyAsync(), StringComparison.Ordinal);
        Assert.Empty(await traffic.EndAsync());

        // New clients work too, unless they need the managers.
        _ = (await KcatAsync("a\n", "-P", "-t", "orders", "-p", "0", "-X", "acks=all")).Ok;
        _ = (await KcatAsync("b\n", "-P", "-t", "orders", "-p", "1", "-X", "acks=all")).Ok;
        Assert.Equal(["", "a", "b"], (await KcatAsync(null, "-C", "-t", "orders", "-e")).Ok.Split('\n').Order(StringComparer.Ordinal));
        Task<Said> group = KcatAsync(null, "-G", "billing", "-X", "auto.offset.reset=earliest", "-c", "2", "orders");
        Assert.NotEqual(0, (await KcatAsync("c\n", "-P", "-t", "new", "-X", "message.timeout.ms=3000")).Exit);

        // The dead broker stays a leader and an in-sync replica, so no partition that it has commits anything.
        await worker.KillAsync();
        Said[] refused = await Task.WhenAll(((string[])["0", "1"]).Select(
            p => KcatAsync("d\n", "-P", "-t", "orders", "-p", p, "-X", "acks=all", "-X", "message.timeout.ms=3000")));
        Assert.All(refused, static r => Assert.NotEqual(0, r.Exit));
        Assert.False(group.IsCompleted);

        managers[0].Start();
        await report.SaysAsync("(node-4) does not respond");
        _ = (await KcatAsync("e\n", "-P", "-t", "orders", "-X", "acks=all")).Ok;
        Assert.Equal(2, (await group).Ok.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }
}
