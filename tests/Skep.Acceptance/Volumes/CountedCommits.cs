using System.Collections.Concurrent;
using System.Globalization;
using Skep.TestEngine;

namespace Skep.Acceptance.Volumes;

/// <summary>
/// Commits numbered rows to a PostgreSQL server on the machine's loopback, and remembers which were acknowledged. It would
/// also reach a server that had started empty on another engine.
/// </summary>
internal sealed class CountedCommits : IAsyncDisposable
{
    private readonly ConcurrentQueue<int> _acknowledged = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly string _port = $"{Ports.Free()}";
    private Task _writing = Task.CompletedTask;

    /// <summary>The shell command that creates the database unless it exists.</summary>
    public static string Initialize(string directory) =>
        $"test -f {directory}/PG_VERSION || initdb -D {directory} -U postgres -A trust --no-sync || exit";

    /// <summary>The shell command that runs the server.</summary>
    public string Serve(string directory) => $"postgres -D {directory} -h 127.0.0.1 -p {_port} -k /tmp";

    public async Task StartAsync()
    {
        await Wait.Until("the table is created", async () => (await SqlAsync("create table if not exists commits (n int)")).Exit == 0);
        _writing = WriteAsync();
    }

    /// <summary>Waits for further commits, and checks that the server has all that were ever acknowledged.</summary>
    public async Task ContinueAsync(Func<Task<string>> describe)
    {
        int before = _acknowledged.Count;
        await Wait.Until("the database takes commits", () => Task.FromResult(_acknowledged.Count >= before + 5), describe);
        int[] acknowledged = [.. _acknowledged];
        string rows = (await SqlAsync("select n from commits")).Ok;
        Assert.Empty(acknowledged.Except(
            rows.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static n => int.Parse(n, CultureInfo.InvariantCulture))));
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _writing;
    }

    public Task<Said> SqlAsync(string statement) =>
        Shell.RunAsync($"{ImageTar.PostgresHome}/bin/psql", ["-XqAt", "-h", "127.0.0.1", "-p", _port, "-U", "postgres", "-c", statement]);

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task WriteAsync()
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        for (int n = 0; !_stop.IsCancellationRequested; n++)
        {
            if ((await SqlAsync($"insert into commits values ({n})")).Exit == 0)
            {
                _acknowledged.Enqueue(n);
            }
            await pace.WaitForNextTickAsync(CancellationToken.None);
        }
    }
}
