namespace Skep.Bench.Shared;

/// <summary>A group of member processes that accepts commands.</summary>
internal abstract class Contender : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public abstract string Name { get; }

    /// <summary>Total CPU time of all members.</summary>
    public abstract double CpuSeconds { get; }

    /// <summary>The best number of client connections for the given concurrency.</summary>
    public abstract int ConnectionsFor(int outstanding);

    public abstract ValueTask DisposeAsync();

    /// <summary>Opens connections to the leader, as soon as there is one.</summary>
    public async Task<Pipe[]> ConnectAsync(int connections)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (true)
        {
            try
            {
                if (await FindLeaderAsync(timeout.Token) is { } leader)
                {
                    var pipes = new Pipe[connections];
                    for (int i = 0; i < connections; i++)
                    {
                        pipes[i] = Open(leader);
                    }

                    return pipes;
                }
            }
            catch (Exception e) when (e is System.Net.Sockets.SocketException or IOException or HttpRequestException)
            {
                // Not up yet.
            }

            await Task.Delay(200, timeout.Token);
        }
    }

    /// <returns>The leader's client address; null if there is no leader.</returns>
    protected abstract Task<int?> FindLeaderAsync(CancellationToken ct);

    protected abstract Pipe Open(int port);
}
