using System.Collections.Concurrent;
using System.Diagnostics;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Catalog;

/// <summary>Clients on the outside machine that write numbers to a database, each through the published port of one node.</summary>
internal sealed class Writers : IAsyncDisposable
{
    private readonly ConcurrentQueue<(string Number, long At)> _acknowledged = [];
    private readonly Process _process;

    /// <param name="kind">postgres or redis.</param>
    public Writers(LanCluster cluster, string kind, string password)
    {
        string[] command =
        [
            .. cluster.Outside.Wrapper, "/usr/bin/python3", Path.Combine(Repository.Root, "tests/Skep.Acceptance/Catalog/write.py"), kind,
            password, .. cluster.Nodes.Select(static node => $"{node.Address}"),
        ];
        _process = Process.Start(
            new ProcessStartInfo(command[0], command[1..]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        _process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is { } number)
            {
                _acknowledged.Enqueue((number, Stopwatch.GetTimestamp()));
            }
        };
        _process.BeginOutputReadLine();
    }

    public string[] Acknowledged => [.. _acknowledged.Select(static write => write.Number)];

    /// <summary>Waits for more writes than can have been in flight.</summary>
    public Task ContinueAsync()
    {
        int before = _acknowledged.Count;
        return Wait.Until("further writes are acknowledged", () => _acknowledged.Count >= before + 20);
    }

    /// <summary>Runs a step, and returns the longest time without a write from its start until writes follow its end.</summary>
    public async Task<TimeSpan> LongestPauseAsync(Func<Task> step)
    {
        await ContinueAsync();
        int first = _acknowledged.Count - 1;
        await step();
        await ContinueAsync();
        long[] times = [.. _acknowledged.Skip(first).Select(static write => write.At)];
        return times.Zip(times.Skip(1), Stopwatch.GetElapsedTime).Max();
    }

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
