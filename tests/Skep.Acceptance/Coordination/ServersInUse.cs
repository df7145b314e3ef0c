using System.Globalization;
using Skep.Coordination.Client;

namespace Skep.Acceptance.Coordination;

/// <summary>
/// A server of ZooKeeper and one of Skep in the same state: one session, which has an ephemeral node and watches another one.
/// </summary>
public sealed class ServersInUse : IAsyncDisposable
{
    private const string AllWords = "conf,cons,crst,dump,envi,isro,mntr,ruok,srst,srvr,stat,wchc,wchp,wchs";
    private readonly string _metrics = $"127.0.0.1:{Ports.Free()}";
    private readonly List<CoordinationClient> _clients = [];
    private ZooKeeperServers? _real;
    private SkepServers? _ours;

    /// <summary>Starts them, if no test did before.</summary>
    public async Task StartAsync()
    {
        _real ??= await ZooKeeperServers.StartAsync(1);
        _ours ??= await SkepServers.StartAsync(1, ["--coordination-words", AllWords, "--listen-metrics", _metrics]);
        foreach (string server in ((string[])[_real.Connect, _ours.Connect]).Skip(_clients.Count))
        {
            CoordinationClient client = await CoordinationClient.ConnectAsync(server);
            _clients.Add(client);
            await client.CreateAsync("/watched");
            await client.CreateAsync("/ephemeral", mode: CreateMode.Ephemeral);
            await client.GetDataAndWatchAsync("/watched");
        }

        // The test before may have reset the statistics.
        foreach (CoordinationClient client in _clients)
        {
            await client.ExistsAsync("/watched");
        }
    }

    /// <summary>Both servers' responses to a four-letter word.</summary>
    public async Task<(string Real, string Ours)> AskAsync(string word) =>
        (await Judges.WordAsync(_real!.Connect, word), await Judges.WordAsync(_ours!.Connect, word));

    /// <summary>What Skep's coordination tells Prometheus: values by their names.</summary>
    public async Task<Dictionary<string, double>> MetricsAsync()
    {
        using var http = new HttpClient();
        string text = await http.GetStringAsync($"http://{_metrics}/metrics", TestContext.Current.CancellationToken);
        return text.Split('\n').Select(static l => l.Split("{otel_scope_name=\"Skep.Coordination\"} ")).Where(static l => l.Length == 2)
            .ToDictionary(static l => l[0], static l => double.Parse(l[1], CultureInfo.InvariantCulture));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable? started in (IAsyncDisposable?[])[.. _clients, _real, _ours])
        {
            if (started is not null)
            {
                await started.DisposeAsync();
            }
        }
    }
}
