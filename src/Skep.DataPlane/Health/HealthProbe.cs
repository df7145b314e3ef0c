using System.Net;
using System.Net.Sockets;

namespace Skep.DataPlane.Health;

/// <summary>Runs single health checks, using the kernel's sockets.</summary>
internal sealed class HealthProbe : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseProxy = false,
        UseCookies = false,
        // Each check opens a new connection, because an existing one does not show whether the backend accepts others.
        PooledConnectionLifetime = TimeSpan.Zero,
        MaxResponseHeadersLength = 16,
    })
    { Timeout = Timeout.InfiniteTimeSpan };

    /// <summary>Runs a check.</summary>
    /// <returns>The error; null if the check succeeded.</returns>
    public async Task<string?> LookAsync(
        HealthCheckConfig check, IPAddress address, ushort backendPort, TimeProvider time, CancellationToken ct)
    {
        var at = new IPEndPoint(address, check.Port != 0 ? check.Port : backendPort);
        using var timer = new CancellationTokenSource(check.Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        try
        {
            return check.Kind == HealthCheckKind.Http
                ? await RequestAsync(at, check, either.Token)
                : await ConnectAsync(at, either.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return $"no response from {at} within {check.Timeout.TotalMilliseconds:0} ms";
        }
        catch (Exception e) when (e is SocketException or HttpRequestException or IOException)
        {
            return $"{at}: {e.GetBaseException().Message}";
        }
    }

    public void Dispose() => _http.Dispose();

    private static async Task<string?> ConnectAsync(IPEndPoint at, CancellationToken ct)
    {
        using var socket = new Socket(at.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(at, ct);
        return null;
    }

    private async Task<string?> RequestAsync(IPEndPoint at, HealthCheckConfig check, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri($"http://{at}{check.Path}"));
        request.Headers.Host = check.Host.Length > 0 ? check.Host : null;
        using HttpResponseMessage reply = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
        return (int)reply.StatusCode is >= 200 and < 400 ? null : $"http://{at}{check.Path} returned {(int)reply.StatusCode}";
    }
}
