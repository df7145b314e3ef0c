using System.Text.RegularExpressions;

namespace Skep.Acceptance.Coordination;

/// <summary>Four-letter words and metrics, which tools made for ZooKeeper ask for and parse.</summary>
public sealed partial class What_monitoring_reads(ServersInUse servers) : IClassFixture<ServersInUse>
{
    // Lines that only one of them has: the word, the line's shape, and why it is so.
    private static readonly (string Word, string Line, string Why)[] OnlyZooKeeper =
    [
        ("dump", "Session Sets (#)/(#):", "who leads there lists sessions by when they end; Skep lists them as ZooKeeper's followers do"),
        ("dump", "# expire at …:", "the same"),
        ("dump", "\t0x#", "the same"),
        ("dump", "Connections dump:", "`cons` tells of connections"),
        ("dump", "Connections Sets (#)/(#):", "the same"),
        ("dump", "\tip: /# sessionId: 0x#", "the same"),
        ("envi", "java", "there is none"),
        ("envi", "user", "nobody's business"),
        ("envi", "os.memory", "metrics tell it"),
        ("conf", "secureClientPort", "one port serves clients, by TLS or without"),
        ("conf", "clientPortListenBacklog", "not to be set"),
        ("conf", "tickTime", "there are no ticks to be set"),
        ("conf", "dataDir", "the managers' log is no folder of ZooKeeper's"),
        ("conf", "dataDirSize", "the same"),
        ("conf", "dataLogDir", "the same"),
        ("conf", "dataLogSize", "the same"),
    ];

    private static readonly (string Word, string Line, string Why)[] OnlySkep =
    [
        ("dump", "Global Sessions(#):", "as ZooKeeper's followers list them"),
        ("dump", "0x#\t#ms", "the same"),
        ("envi", "dotnet.version", "what it runs on"),
        ("conf", "clientPortAddress", "ZooKeeper has it in its file and does not tell it"),
        ("conf", "jute.maxbuffer", "a system property there"),
        ("conf", "enforceQuota", "the same"),
        ("conf", "reads", "how reads are ordered is Skep's own choice"),
    ];

    [Theory]
    [InlineData("stat")]
    [InlineData("cons")]
    [InlineData("wchs")]
    [InlineData("wchc")]
    [InlineData("wchp")]
    [InlineData("dump")]
    [InlineData("envi")]
    [InlineData("conf")]
    [InlineData("crst")]
    [InlineData("srst")]
    public async Task A_four_letter_word_returns_ZooKeepers_lines_apart_from_intended_differences(string word)
    {
        await servers.StartAsync();
        (string real, string ours) = await servers.AskAsync(word);
        List<string> expected = Shapes(word, real), told = Shapes(word, ours);
        Assert.NotEmpty(expected);
        Assert.Equal(Of(OnlyZooKeeper, word), expected.Except(told).Order(StringComparer.Ordinal));
        Assert.Equal(Of(OnlySkep, word), told.Except(expected).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Prometheus_finds_ZooKeepers_metrics_by_its_names_and_with_the_values_that_mntr_reports()
    {
        await servers.StartAsync();
        (string real, string ours) = await servers.AskAsync("mntr");
        Dictionary<string, string> known = Figures(real), told = Figures(ours);
        Dictionary<string, double> metrics = await servers.MetricsAsync();

        // A single server of ZooKeeper has no quorum.
        Assert.Equal(["quorum_size"], told.Keys.Except(known.Keys));
        Assert.Equal(["server_state", "version"], told.Keys.Except(metrics.Keys).Order());
        Assert.Equal(known["server_state"], told["server_state"]);
        foreach (string same in (string[])["ephemerals_count", "global_sessions", "watch_count"])
        {
            Assert.Equal((known[same], 1.0), (told[same], metrics[same]));
        }
        Assert.Equal(told["znode_count"], $"{metrics["znode_count"]}");
        Assert.Equal(1, metrics["quorum_size"]);
        Assert.True(
            metrics["packets_received"] > 0 && metrics["packets_sent"] > 0 && metrics["max_latency"] >= metrics["avg_latency"],
            string.Join('\n', metrics));
    }

    [Fact]
    public async Task Leader_and_followers_of_three_tell_what_ZooKeepers_tell_and_are_as_healthy()
    {
        await using ZooKeeperServers real = await ZooKeeperServers.StartAsync(3);
        await using SkepServers ours = await SkepServers.StartAsync(3, ["--coordination-words", "*"]);
        foreach (string state in (string[])["leader", "follower"])
        {
            Dictionary<string, string> known = await FiguresAsync(real, state), told = await FiguresAsync(ours, state);

            // Versions before 3.6 call the learners so, and checks made for them still do.
            Assert.Equal(state == "leader" ? ["followers"] : [], told.Keys.Except(known.Keys));
            string[] same =
            [
                "peer_state",
                "quorum_size",
                "learners",
                "synced_followers",
                "synced_non_voting_followers",
                "synced_observers",
                "pending_syncs",
            ];
            Assert.Equal(same.Select(known.GetValueOrDefault), same.Select(told.GetValueOrDefault));
            Assert.Equal(known.ContainsKey("leader_uptime"), told.ContainsKey("leader_uptime"));
        }
    }

    [Fact]
    public async Task A_word_that_is_not_allowed_is_refused_in_ZooKeepers_words()
    {
        await using SkepServers careful = await SkepServers.StartAsync(1);
        Assert.Equal("cons is not executed because it is not in the whitelist.\n", await Judges.WordAsync(careful.Connect, "cons"));
    }

    private static IEnumerable<string> Of((string Word, string Line, string Why)[] meant, string word) =>
        meant.Where(m => m.Word == word).Select(static m => m.Line).Order(StringComparer.Ordinal);

    // A follower counts once it has caught up, which takes a moment after the start.
    private static async Task<Dictionary<string, string>> FiguresAsync(ICoordinationServers servers, string state)
    {
        Dictionary<string, string>? found = null;
        await Wait.Until(
            $"a {state} has all its followers",
            async () =>
            {
                foreach (string server in servers.Connect.Split(','))
                {
                    Dictionary<string, string> told = Figures(await Judges.WordAsync(server, "mntr"));
                    found = told["server_state"] == state && told.GetValueOrDefault("synced_followers", "2") == "2" ? told : found;
                }
                return found is not null;
            },
            servers.LogsAsync);
        return found!;
    }

    private static Dictionary<string, string> Figures(string mntr) =>
        mntr.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static l => l.Split('\t')).ToDictionary(
            static l => l[0]["zk_".Length..], static l => l[1]);

    // Of settings their names; of other lines all but what is another each time.
    private static List<string> Shapes(string word, string answer) => [.. answer.Split('\n').Select(line => word switch
    {
        "conf" => line.Split('=')[0],
        "envi" => Group().Match(line.Split('=')[0]).Value,
        _ => Number().Replace(Said().Replace(line, "…"), "#"),
    }).Distinct()];

    [GeneratedRegex(@"^(java|user|os\.memory|.*)")]
    private static partial Regex Group();

    [GeneratedRegex("(?<=version: ).*|(?<=expire at ).*(?=:)")]
    private static partial Regex Said();

    [GeneratedRegex(@"(?<=0x)[0-9a-f]+|\d+([.:]\d+)*(?!x)")]
    private static partial Regex Number();
}
