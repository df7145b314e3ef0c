namespace Skep.Node.Relay;

/// <summary>
/// Connects to one of several equivalent servers. The order is random, so that a client that reconnects leaves a server without a quorum,
/// and servers that failed recently come last. Thread-safe.
/// </summary>
internal sealed class Failover(Random random, TimeProvider time)
{
    /// <summary>The next server is tried in parallel after this time: a frozen one must not cost a client its session.</summary>
    public static readonly TimeSpan NextAttemptDelay = TimeSpan.FromMilliseconds(500);

    public static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(5);

    private const int MaxAttempts = 9;
    private static readonly TimeSpan AvoidFor = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, long> _failedAt = [];

    /// <summary>Returns the first connection that succeeds.</summary>
    /// <param name="servers">At least one.</param>
    /// <exception cref="IOException">All attempts failed; the message has the reason of each.</exception>
    public async Task<Stream> ConnectAsync(IEnumerable<Server> servers, CancellationToken ct)
    {
        List<Server> order = Order(servers);
        List<Task<Stream>> attempts = [];
        Task<Stream>? winner = null;
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(ct);
        try
        {
            while (true)
            {
                ct.ThrowIfCancellationRequested();
                List<Task> waits = [.. attempts.Where(static a => !a.IsCompleted)];
                if ((winner = attempts.Find(static a => a.IsCompletedSuccessfully)) is not null)
                {
                    Avoid(order.Take(attempts.IndexOf(winner)));
                    return await winner;
                }

                if (attempts.Count < order.Count)
                {
                    waits.Add(Task.Delay(NextAttemptDelay, time, decided.Token));
                    attempts.Add(AttemptAsync(order[attempts.Count], decided.Token));
                    waits.Add(attempts[^1]);
                }
                else if (waits.Count == 0)
                {
                    Avoid(order);
                    string reasons = string.Join("; ", order.Zip(attempts, Describe).Order(StringComparer.Ordinal));
                    throw attempts.Exists(static a => a.Exception?.InnerException is EarlierServerException)
                        ? new EarlierServerException(reasons)
                        : new IOException(reasons);
                }

                await Task.WhenAny(waits);
            }
        }
        finally
        {
            await decided.CancelAsync();
            await Task.WhenAll((IEnumerable<Task>)attempts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (Task<Stream> late in attempts.Where(a => a != winner && a.IsCompletedSuccessfully))
            {
                await (await late).DisposeAsync();
            }
        }
    }

    private static string Describe(Server server, Task<Stream> failed) => $"{server.Name}: {failed.Exception?.InnerException?.Message}";

    private async Task<Stream> AttemptAsync(Server server, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(AttemptTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            return await server.Connect(either.Token);
        }
        catch (Exception e) when (timeout.IsCancellationRequested)
        {
            throw new IOException($"no response within {AttemptTimeout.TotalSeconds} s", e);
        }
    }

    private List<Server> Order(IEnumerable<Server> servers)
    {
        lock (_failedAt)
        {
            foreach ((string name, long at) in _failedAt)
            {
                if (time.GetElapsedTime(at) >= AvoidFor)
                {
                    _failedAt.Remove(name);
                }
            }

            long FailedAt(Server server) => _failedAt.GetValueOrDefault(server.Name, long.MinValue);
            return [.. servers.OrderBy(FailedAt).ThenBy(_ => random.Next()).Take(MaxAttempts)];
        }
    }

    private void Avoid(IEnumerable<Server> servers)
    {
        lock (_failedAt)
        {
            foreach (Server server in servers)
            {
                _failedAt[server.Name] = time.GetTimestamp();
            }
        }
    }

    /// <param name="Name">Identifies the server, also in errors.</param>
    public sealed record Server(string Name, Func<CancellationToken, Task<Stream>> Connect);
}
