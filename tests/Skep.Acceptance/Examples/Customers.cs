using System.Collections.Concurrent;
using System.Net;

namespace Skep.Acceptance.Examples;

/// <summary>
/// Three customers who place orders until they are disposed, each through all routers in turn. They repeat an order until it is
/// acknowledged, and every tenth once more, as if its response had been lost.
/// </summary>
internal sealed class Customers : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _acknowledged = [];
    private readonly ConcurrentQueue<string> _failures = [];
    private readonly int[] _placed = new int[3];
    private readonly HttpClient[] _routers;
    private readonly Task _ordering;
    private volatile bool _stops;

    public Customers(HttpClient[] routers)
    {
        _routers = routers;
        _ordering = Task.WhenAll(Enumerable.Range(0, _placed.Length).Select(customer => Task.Run(() => OrderAsync(customer))));
    }

    /// <summary>The IDs of the acknowledged orders, each of which is for one item.</summary>
    public string[] Acknowledged => [.. _acknowledged];

    /// <summary>The requests that have failed since <see cref="ForgetFailures"/>.</summary>
    public IReadOnlyCollection<string> Failures => _failures;

    public void ForgetFailures() => _failures.Clear();

    /// <summary>Waits until each customer has placed this many more orders.</summary>
    public Task PlaceAsync(int orders)
    {
        int[] before = [.. _placed];
        return Wait.Until(
            $"each customer places {orders} more orders",
            () => Task.FromResult(_placed.Zip(before).All(placed => placed.First >= placed.Second + orders)),
            () => Task.FromResult(string.Join('\n', _failures.TakeLast(10))));
    }

    public async ValueTask DisposeAsync()
    {
        _stops = true;
        await _ordering;
    }

    private async Task OrderAsync(int customer)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        for (int request = customer; !_stops && await pace.WaitForNextTickAsync(); request++)
        {
            string id = $"{customer}-{_placed[customer]}";
            if (await TrySendAsync(request % _routers.Length, id))
            {
                _acknowledged.Enqueue(id);
                if (Interlocked.Increment(ref _placed[customer]) % 10 == 0)
                {
                    await TrySendAsync((request + 1) % _routers.Length, id);
                }
            }
        }
    }

    private async Task<bool> TrySendAsync(int router, string id)
    {
        string request = $"{DateTime.UtcNow:HH:mm:ss.fff} order {id} through node-{router + 1}";
        try
        {
            using var order = new StringContent($$"""{"id": "{{id}}", "product": "honey", "quantity": 1}""");
            using HttpResponseMessage response = await _routers[router].PostAsync(new Uri("/orders", UriKind.Relative), order);
            if (response.StatusCode == HttpStatusCode.Accepted)
            {
                return true;
            }
            _failures.Enqueue($"{request}: {response.StatusCode} {await response.Content.ReadAsStringAsync()}");
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            _failures.Enqueue($"{request}: {e.GetBaseException().Message}");
        }
        return false;
    }
}
