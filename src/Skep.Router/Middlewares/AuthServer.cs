using Skep.Router.Balancing;

namespace Skep.Router.Middlewares;

/// <summary>The server that a <see cref="ForwardAuth"/> asks: the tasks of a service, or an address outside the cluster.</summary>
/// <param name="tasks">Null for an address.</param>
internal sealed class AuthServer(Uri address, BackendPool? tasks, HttpMessageInvoker? outside, TimeProvider time)
{
    public Uri Address => address;

    public BackendPool? Tasks => tasks;

    /// <summary>
    /// Sends a request, which has no side effects. As for a route's own tasks, it waits through the restart of a replica.
    /// </summary>
    /// <exception cref="HttpRequestException">The server cannot be reached.</exception>
    public async Task<HttpResponseMessage> SendAsync(Func<HttpRequestMessage> create, CancellationToken ct)
    {
        if (tasks is null)
        {
            return await outside!.SendAsync(create(), ct);
        }
        long start = time.GetTimestamp();
        Backend? failed = null;
        while (true)
        {
            ct.ThrowIfCancellationRequested();
            Task changed = tasks.Service.Changed;
            Backend? backend = tasks.Choose(failed);
            TimeSpan remaining = RouterLimits.HoldTimeout - time.GetElapsedTime(start);
            bool isUsable = backend is not null && (failed is null || backend.Health != TaskHealth.Unreachable);
            if (!isUsable && remaining > TimeSpan.Zero)
            {
                await changed.WaitAsync(remaining, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }
            try
            {
                return await SendAsync(backend, create(), ct);
            }
            catch (HttpRequestException e) when (remaining.Ticks > 0 && (failed is null || e.InnerException is TaskUnreachableException))
            {
                failed = backend;
            }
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
