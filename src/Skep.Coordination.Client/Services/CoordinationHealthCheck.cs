using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Skep.Coordination.Client;

/// <summary>
/// Reports healthy if a server with a quorum responds, and degraded if only a server without one does, which serves reads only. Register it
/// with <c>AddHealthChecks().AddCheck&lt;CoordinationHealthCheck&gt;("coordination")</c>.
/// </summary>
/// <param name="client">The client to check.</param>
public sealed class CoordinationHealthCheck(ICoordinationClient client) : IHealthCheck
{
    // If the connection is lost during the check, the request would wait for a new one.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        ConnectionState state = client.State;
        if (state is not (ConnectionState.Connected or ConnectionState.ConnectedReadOnly))
        {
            // Without a connection, a request would wait for one.
            return new HealthCheckResult(
                context.Registration.FailureStatus, $"not connected to the coordination service: the client's state is {state}");
        }
        try
        {
            if (await client.ExistsAsync("/", cancellationToken).WaitAsync(Timeout, cancellationToken).ConfigureAwait(false) is null)
            {
                return new HealthCheckResult(
                    context.Registration.FailureStatus, "the coordination service is reachable, but the client's chroot does not exist");
            }
        }
        catch (Exception e) when (e is CoordinationException or TimeoutException)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, $"the coordination service does not respond: {e.Message}", e);
        }
        return state == ConnectionState.Connected
            ? HealthCheckResult.Healthy("the coordination service is reachable")
            : HealthCheckResult.Degraded("the coordination service has lost its quorum and is read-only");
    }
}
