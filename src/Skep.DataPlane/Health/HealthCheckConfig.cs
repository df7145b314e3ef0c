namespace Skep.DataPlane.Health;

/// <summary>The kinds of health checks.</summary>
internal enum HealthCheckKind
{
    /// <summary>The backend accepts a TCP connection.</summary>
    Tcp,

    /// <summary>The backend responds to an HTTP GET request with a status of 2xx or 3xx.</summary>
    Http,
}

/// <summary>The settings of a service's health check.</summary>
/// <param name="Port">The port; 0 for the backend's own port.</param>
/// <param name="Path">The path of the HTTP request.</param>
/// <param name="Interval">The time between two checks.</param>
/// <param name="Timeout">A check that takes longer has failed.</param>
/// <param name="Fall">How many failures in a row mark the backend as down.</param>
/// <param name="Rise">How many successes in a row mark it as up again.</param>
/// <param name="Host">The Host header of the HTTP request; empty for the backend's address.</param>
internal sealed record HealthCheckConfig(
    HealthCheckKind Kind, ushort Port, string Path, TimeSpan Interval, TimeSpan Timeout, int Fall, int Rise, string Host = "");
