using System.Diagnostics;
using System.Globalization;
using Confluent.Kafka;
using Skep.Acceptance.Managers.Storms;

namespace Skep.Acceptance.Streams;

/// <summary>Three nodes that are managers and brokers, as in the guide. Each broker leads a partition.</summary>
public sealed class Nodes_that_freeze_or_are_cut_off
{
    private const string Topic = "orders";
    private const int Partitions = 3;
    private const int Freeze = 19;
    private static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task Interrupt_writes_for_at_most_ten_seconds_when_the_managers_leader_or_a_follower_freezes()
    {
        await using SkepCluster c = await Brokers.StartAsync(3);
        await Brokers.OkAsync(c, "create", Topic, "--partitions", $"{Partitions}");
        await Brokers.OkAsync(c, "create", "steady", "--partitions", $"{Partitions}");
        await using var traffic = new SteadyTraffic(
            Brokers.AllOf(c), Enumerable.Range(0, Partitions).Select(static p => new TopicPartition("steady", p)));
        foreach (bool leads in (bool[])[true, false])
        {
            await new FaultReport(c, Topic).IsHealthyAsync();
            Daemon leader = await c.LeaderAsync();
            Daemon frozen = leads ? leader : c.Daemons.First(d => d != leader);
            Daemon other = c.Daemons.Last(d => d != frozen);

            frozen.Signal(Freeze);
            await WritesResumeAsync(c, [], other, leads ? "frozen leader" : "frozen follower");
            await new FaultReport(c, Topic) { Asked = other }.NamesUnreachableAsync(frozen);
            string why = await c.OkAsync("streams", "why", Topic, "--server", $"{Brokers.AddressOf(frozen)},{Brokers.AddressOf(other)}");
            Assert.Contains($"({frozen.Name}) does not respond", why, StringComparison.Ordinal);
            frozen.Signal(Posix.Continue);
        }

        await new FaultReport(c, Topic).IsHealthyAsync();
        Assert.Empty(await traffic.EndAsync());
        HasProbes(await Brokers.OkAsync(c, "consume", Topic), "frozen leader", "frozen follower");
    }

    [Fact]
    public async Task Interrupt_writes_for_at_most_ten_seconds_when_the_managers_leader_is_partitioned()
    {
        await using StormNetwork network = await StormNetwork.CreateAsync(3);
        await using var c = new SkepCluster(network.AddressOf(0));
        await Brokers.StartInAsync(c, network, static _ => []);
        await Brokers.CreateInAsync(c, network, Topic, "--partitions", $"{Partitions}");
        var whole = new FaultReport(c, Topic) { Wrapper = network.WrapperOf(0) };
        await whole.IsHealthyAsync();
        await WritesResumeAsync(c, network.WrapperOf(0), c.Manager, "before");

        Daemon leader = await c.LeaderAsync();
        int cut = c.Daemons.ToList().IndexOf(leader), other = (cut + 1) % 3;
        await Task.WhenAll(((int[])[other, (cut + 2) % 3]).SelectMany(i => (Task[])[network.CutAsync(cut, i), network.CutAsync(i, cut)]));
        await WritesResumeAsync(c, network.WrapperOf(other), c.Daemons[other], "cut off");
        await new FaultReport(c, Topic) { Asked = c.Daemons[other], Wrapper = network.WrapperOf(other) }.NamesUnreachableAsync(leader);
        var inside = new FaultReport(c, Topic) { Asked = leader, Wrapper = network.WrapperOf(cut) };
        await inside.MeasuresAsync(leader, "skep_streams_managers_connected", static v => v == 0);

        await network.HealAsync();
        await whole.IsHealthyAsync();
        HasProbes((await Brokers.CtlInAsync(network, "consume", Topic)).Ok, "before", "cut off");
    }

    [Fact]
    public async Task Hold_running_clients_for_at_most_ten_seconds_although_those_still_reach_them()
    {
        const int OfClients = 3;
        CancellationToken ct = TestContext.Current.CancellationToken;
        await using StormNetwork network = await StormNetwork.CreateAsync(4);
        await using var c = new SkepCluster(network.AddressOf(0));
        await Brokers.StartInAsync(c, network, static _ => []);
        await Brokers.CreateInAsync(c, network, Topic, "--partitions", $"{Partitions}");
        await new FaultReport(c, Topic) { Wrapper = network.WrapperOf(0) }.IsHealthyAsync();
        string script = Path.Combine(AppContext.BaseDirectory, "Streams", "clients", "pauses.py");
        string[] command = [.. network.WrapperOf(OfClients), "/usr/bin/python3", script, Brokers.AllOf(c), Topic, $"{Partitions}"];
        using Process clients =
            Process.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        Assert.Equal("begun", await clients.StandardOutput.ReadLineAsync(ct));

        Daemon leader = await c.LeaderAsync();
        int cut = c.Daemons.ToList().IndexOf(leader), other = (cut + 1) % 3;
        long began = Stopwatch.GetTimestamp();
        await Task.WhenAll(((int[])[other, (cut + 2) % 3]).SelectMany(i => (Task[])[network.CutAsync(cut, i), network.CutAsync(i, cut)]));
        await new FaultReport(c, Topic) { Asked = c.Daemons[other], Wrapper = network.WrapperOf(other) }.NamesUnreachableAsync(leader);
        await Wait.Until("a longer pause would show", () => Stopwatch.GetElapsedTime(began) > 1.5 * MaxOutage);

        clients.StandardInput.Close();
        Assert.InRange(
            double.Parse(await clients.StandardOutput.ReadToEndAsync(ct), CultureInfo.InvariantCulture), 0, MaxOutage.TotalSeconds);
    }

    // Each partition gets a producer of its own that starts when the fault does. A frozen broker closes no connection, so
    // the producer learns of the new leader by its periodic metadata request.
    private static async Task WritesResumeAsync(SkepCluster cluster, string[] wrapper, Daemon bootstrap, string probe)
    {
        long began = Stopwatch.GetTimestamp();
        Said[] results = await Task.WhenAll(Enumerable.Range(0, Partitions).Select(p => RunAsync(wrapper, $"{probe} {p}\n",
        [
            "kcat", "-P", "-b", Brokers.AddressOf(bootstrap), "-t", Topic, "-p", $"{p}", "-X", "acks=all", "-X", "message.timeout.ms=30000",
            "-X", "topic.metadata.refresh.interval.ms=1000",
        ])));
        TimeSpan outage = Stopwatch.GetElapsedTime(began);
        TestContext.Current.TestOutputHelper!.WriteLine($"{probe}: all partitions took a write after {outage.TotalSeconds:0.0} s");
        Assert.True(
            results.All(static r => r.Exit == 0) && outage < MaxOutage,
            $"{probe}: writes took {outage}; {string.Concat(results.Select(static r => r.Errors))}\n{await cluster.LogsAsync()}");
    }

    private static void HasProbes(string records, params string[] probes) => Assert.Equal(
        probes.SelectMany(static probe => Enumerable.Range(0, Partitions).Select(p => $"{probe} {p}")).Order(StringComparer.Ordinal),
        records.Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct().Order(StringComparer.Ordinal));

    private static Task<Said> RunAsync(string[] wrapper, string? input, string[] command)
    {
        string[] all = [.. wrapper, .. command];
        return Shell.RunAsync(all[0], all[1..], input);
    }
}
