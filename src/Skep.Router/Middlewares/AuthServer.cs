using Skep.Router.Balancing;

namespace Skep.Router.Middlewares;

/// <summary>The server that a <see cref="ForwardAuth"/> asks: the tasks of a service, or an address outside the cluster.</summary>
/// <param name="tasks">Null for an address.</param>
internal sealed class AuthServer(Uri address, BackendPool? tasks, HttpMessageInvoker? outside, TimeProvider time)
{
    public Uri Address => address;

    public BackendPool? Tasks => tasks;

    /// <summary>Sends a request, and once more to another task if that fails. It has no side effects.</summary>
    /// <exception cref="HttpRequestException">The server cannot be reached.</exception>
    public async Task<HttpResponseMessage> SendAsync(Func<HttpRequestMessage> create, CancellationToken ct)
    {
        if (tasks is null)
        {
            return await outside!.SendAsync(create(), ct);
        }
        Backend? first = await ChooseAsync(tasks, ct);
        try
        {
            return await SendAsync(first, create(), ct);
        }
        catch (HttpRequestException)
        {
            return await SendAsync(tasks.Choose(first), create(), ct);
        }
    }

    // As for a route's own tasks, the wait covers the restart of a single replica.
    private async ValueTask<Backend?> ChooseAsync(BackendPool pool, CancellationToken ct)
    {
        long start = time.GetTimestamp();
        while (true)
        {
            Task changed = pool.Service.Changed;
            Backend? backend = pool.Choose(avoided: null);
            TimeSpan remaining = RouterLimits.HoldTimeout - time.GetElapsedTime(start);
            if (backend is not null || remaining <= TimeSpan.Zero)
            {
                return backend;
            }
            await changed.WaitAsync(remaining, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    private async Task<HttpResponseMessage> SendAsync(Backend? backend, HttpRequestMessage request, CancellationToken ct)
    {
        var attempt = new Attempt();
        attempt.Reset(time.GetTimestamp(), timeout: null, mayRepeat: false);
        HttpMessageInvoker connections = backend?.TryBegin(attempt) ?? throw new HttpRequestException("its service has no serving task");
        try
        {
            HttpResponseMessage response = await connections.SendAsync(request, ct);
            backend.Responded(attempt, isEndless: false);
            return response;
        }
        finally
        {
            backend.End(attempt);
        }
    }
}
