using System.Globalization;
using System.Text.RegularExpressions;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Acceptance.Streams;

/// <summary>Waits until <c>streams why</c>, <c>cluster status</c>, a daemon's log and a metric all name a fault.</summary>
/// <param name="cluster">The cluster; its daemons have <c>--listen-metrics</c>, as <see cref="Brokers.Flags"/> gives it.</param>
/// <param name="topic">A topic that the fault affects.</param>
internal sealed class FaultReport(SkepCluster cluster, string topic)
{
    /// <summary>The manager and broker that is asked; the cluster's control socket and all running brokers if not set.</summary>
    public Daemon? Asked { get; init; }

    /// <summary>What runs a command in the network namespace of the daemons that are asked, if they have one.</summary>
    public string[] Wrapper { get; init; } = [];

    /// <summary>Waits until a fault that a broker has found is named, whether it is still active or already resolved.</summary>
    public async Task NamesAsync(Daemon broker, Kind kind)
    {
        (string phrase, string label) = Describe(kind);
        await NamesAsync(phrase, [broker], broker, $"skep_streams_faults_total{{kind=\"{label}\"}}");
    }

    /// <summary>The same for a fault that lasts: it is active, and nothing says that all is well.</summary>
    public async Task NamesActiveAsync(Daemon broker, Kind kind)
    {
        (string phrase, string label) = Describe(kind);
        await NamesAsync(phrase, [broker], broker, $"skep_streams_active_faults{{kind=\"{label}\"}}");
        Assert.DoesNotContain("is healthy", await WhyAsync(), StringComparison.Ordinal);
        Assert.DoesNotContain("; healthy", await StatusAsync(), StringComparison.Ordinal);
    }

    /// <summary>Waits until a broker that is dead, frozen or partitioned is named. <see cref="Asked"/> must be another one.</summary>
    public async Task NamesUnreachableAsync(Daemon broker)
    {
        await NamesAsync("does not respond", [.. cluster.Daemons.Where(d => d != broker)], Asked!, "skep_streams_unreachable_brokers");
        await SaysAsync($"({broker.Name}) does not respond");
    }

    /// <summary>Waits until no fault is active any more.</summary>
    public async Task IsHealthyAsync()
    {
        await UntilAsync("streams why", "is healthy", WhyAsync);
        await UntilAsync("cluster status", "; healthy", StatusAsync);
    }

    /// <summary>Waits until both commands say something.</summary>
    public async Task SaysAsync(string phrase)
    {
        await UntilAsync("streams why", phrase, WhyAsync);
        await UntilAsync("cluster status", phrase, StatusAsync);
    }

    /// <summary>Waits until a metric of a daemon is as wanted.</summary>
    /// <param name="series">The metric's name, and labels that it must have: <c>name{a="b",c="d"}</c>.</param>
    /// <param name="wanted">Gets the value; null if there is no such series.</param>
    public Task MeasuresAsync(Daemon daemon, string series, Func<double?, bool> wanted)
    {
        string[] parts = series.TrimEnd('}').Split('{', ',');
        string labels = string.Concat(parts[1..].Select(static l => $"(?=[^ ]*[{{,]{Regex.Escape(l)})"));
        string scraped = "";
        return Wait.Until(
            $"{series} of {daemon.Name} is as expected",
            async () =>
            {
                scraped = await RunAsync("curl", "-sSf", "--noproxy", "*", "-m", "10", $"http://{daemon.Flag("--listen-metrics")}/metrics");
                Match found = Regex.Match(scraped, $@"(?m)^{parts[0]}{labels}(?:\{{.*\}})? (\S+)");
                return wanted(found.Success ? double.Parse(found.Groups[1].Value, CultureInfo.InvariantCulture) : null);
            },
            () => Task.FromResult(string.Join('\n', scraped.Split('\n').Where(l => l.StartsWith(parts[0], StringComparison.Ordinal)))));
    }

    public Task<string> WhyAsync() => RunAsync(
        Programs.Swarmctl, "streams", "why", topic, "--server",
        string.Join(',', cluster.Daemons.Where(d => Asked is null ? d.Runs : d == Asked).Select(Brokers.AddressOf)));

    public Task<string> StatusAsync() => RunAsync(Programs.Swarmctl, "cluster", "status", "--socket", Asked?.Socket ?? cluster.Socket);

    // The words that the log and both commands share, and the label in metrics.
    private static (string Phrase, string Label) Describe(Kind kind) => kind switch
    {
        Kind.InternalError => ("unexpected error", "internal_error"),
        Kind.DiskFull => ("disk is full", "disk_full"),
        Kind.DiskFailed => ("disk has failed", "disk_failed"),
        Kind.CorruptJournal => ("data directory was corrupt", "corrupt_journal"),
        Kind.CorruptRecords => ("are corrupt or missing", "corrupt_records"),
        Kind.UnavailableRecords => ("are unavailable", "unavailable_records"),
        Kind.LostRecords => ("are lost", "lost_records"),
        Kind.CompactionFailed => ("cannot compact", "compaction_failed"),
        Kind.UnreachableLeader => ("cannot replicate from broker", "unreachable_leader"),
        Kind.LeaderLacksFirstRecords => ("are missing at the leader", "leader_lacks_first_records"),
        _ => throw new ArgumentOutOfRangeException(nameof(kind)),
    };

    private async Task NamesAsync(string phrase, Daemon[] logging, Daemon measuring, string series)
    {
        await UntilAsync("the log", phrase, () => Task.FromResult(string.Concat(logging.Select(static d => d.Log))));
        await SaysAsync(phrase);
        await MeasuresAsync(measuring, series, static value => value > 0);
    }

    private Task UntilAsync(string source, string phrase, Func<Task<string>> read)
    {
        string last = "";
        return Wait.Until(
            $"{source} says \"{phrase}\"",
            async () => (last = await read()).Contains(phrase, StringComparison.OrdinalIgnoreCase),
            async () => last + await cluster.LogsAsync());
    }

    private async Task<string> RunAsync(params string[] command)
    {
        string[] all = [.. Wrapper, .. command];
        return (await Shell.RunAsync(all[0], all[1..])).Ok;
    }
}
