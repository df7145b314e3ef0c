using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;
using Skep.V1;

namespace Skep.Router;

public sealed record RouterOptions
{
    public IPEndPoint? Http { get; init; }

    public IPEndPoint? Https { get; init; }

    /// <summary>Returns the listening socket for one of those addresses. The router owns it, but another process may share it.</summary>
    public Func<IPEndPoint, Socket> Listen { get; init; } = RouterSocket.Open;

    /// <summary>The clients whose <c>X-Forwarded-*</c> headers are believed and passed on.</summary>
    public IReadOnlyList<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>Whether a connection from a trusted proxy may begin with a header of the PROXY protocol.</summary>
    public bool AcceptsProxyProtocol { get; init; }

    /// <summary>A path at which the router itself responds for every host, for the checks of a load balancer.</summary>
    public string? HealthPath { get; init; }

    /// <summary>The file that gets a line for each request.</summary>
    public string? AccessLog { get; init; }

    /// <summary>Opens that file for one batch of lines. Throws <see cref="IOException"/>.</summary>
    public Func<string, SafeFileHandle> OpenAccessLog { get; init; } = Monitoring.AccessLog.Open;

    /// <summary>Whether only this machine's own processes can reach an address, such as those of its containers.</summary>
    public Func<IPAddress, bool> IsInternal { get; init; } = static _ => false;

    /// <summary>Connects to a port of a task. Throws <see cref="IOException"/> or a socket's exception.</summary>
    public required Func<RouteTaskEntry, int, CancellationToken, ValueTask<Stream>> Connect { get; init; }

    public required TimeProvider Time { get; init; }

    public required Meter Meter { get; init; }

    internal RouterLimits Limits { get; init; } = new();
}
