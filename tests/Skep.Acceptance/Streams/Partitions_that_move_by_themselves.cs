using System.Text.Json;
using Confluent.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>A cluster of three brokers gets a fourth, and then loses the first, while clients write and read.</summary>
public sealed class Partitions_that_move_by_themselves
{
    private const int Partitions = 4;
    private static readonly string[] Topics = ["apples", "pears", "plums"];

    // A loaded machine takes its time. The pauses themselves are reported.
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData("drained")]
    [InlineData("killed")]
    public async Task Leave_a_lost_broker_and_go_to_a_new_one_while_clients_notice_nothing(string fate)
    {
        await using SkepCluster cluster = await Brokers.StartAsync(3, ["--streams-replace-after", "2s"]);
        foreach (string topic in Topics)
        {
            await Brokers.OkAsync(cluster, "create", topic, "--partitions", $"{Partitions}", "--replicas", "3");
        }
        await using var traffic = new SteadyTraffic(
            Brokers.AllOf(cluster), Topics.SelectMany(static t => Enumerable.Range(0, Partitions).Select(p => new TopicPartition(t, p))));
        await Wait.Until("clients write", () => traffic.Written > 100);
        traffic.Measure();

        cluster.Join("node-4", await cluster.WorkerTokenAsync(), Brokers.Flags());
        await SpreadAsync(cluster, copies: 9, leaders: 3, brokers: 4);
        Report(traffic, "a fourth broker has come");

        Daemon first = cluster.Manager;
        cluster.Ask(cluster.Daemons[1]);
        if (fate == "killed")
        {
            await first.KillAsync();
        }
        else
        {
            await cluster.OkAsync("node", "drain", "node-1");
        }
        await SpreadAsync(cluster, copies: 12, leaders: 4, brokers: 3);
        Report(traffic, $"the first broker was {fate}");

        Assert.Empty(await traffic.EndAsync());
        foreach (string topic in Topics)
        {
            Assert.Contains("is healthy", await Brokers.OkAsync(cluster, "why", topic), StringComparison.Ordinal);
        }
    }

    private static void Report(SteadyTraffic traffic, string what)
    {
        (TopicPartition partition, TimeSpan time) = traffic.MaxPause;
        TestContext.Current.SendDiagnosticMessage($"{what}: the longest pause was {time.TotalMilliseconds:0} ms, of {partition}");
        Assert.InRange(time, TimeSpan.Zero, MaxPause);
        traffic.Measure();
    }

    // Waits until so many brokers have the same numbers of copies and leaders, and everything is in sync.
    private static Task SpreadAsync(SkepCluster cluster, int copies, int leaders, int brokers) => Wait.Until(
        $"{brokers} brokers have {copies} copies each, and lead {leaders}",
        async () =>
        {
            using var listed = JsonDocument.Parse(await Brokers.OkAsync(cluster, "brokers", "--format", "json"));
            int even = listed.RootElement.EnumerateArray().Count(
                b => b.GetProperty("copies").GetInt32() == copies && b.GetProperty("leaders").GetInt32() == leaders);
            return even == brokers && !(await Brokers.OkAsync(cluster, "ls")).Contains("lack", StringComparison.Ordinal);
        },
        async () => await Brokers.OkAsync(cluster, "brokers") + await cluster.LogsAsync());
}
