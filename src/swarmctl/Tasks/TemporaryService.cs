using Grpc.Core;
using Swarmctl.Connection;

namespace Swarmctl.Tasks;

/// <summary>A service that lasts as long as the command that has created it.</summary>
internal static class TemporaryService
{
    private static readonly TimeSpan CleanUpTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Removes the service afterwards, also if this process is interrupted or killed.</summary>
    public static async Task UseAsync(Session s, string serviceId, Func<Task> use)
    {
        using var watchdog = RunWatchdog.Start(s.Connection.Socket, serviceId);
        try
        {
            await use();
        }
        finally
        {
            using var timeout = new CancellationTokenSource(CleanUpTimeout);
            await RemoveAsync(s, serviceId, timeout.Token);
        }
    }

    public static async Task RemoveAsync(Session s, string serviceId, CancellationToken ct)
    {
        try
        {
            await s.Control.RemoveServiceAsync(new() { ServiceId = serviceId }, cancellationToken: ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            // Somebody has removed it.
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            s.Errors.WriteLine($"Warning: the service could not be removed: {e.Message}; remove it with 'swarmctl service rm {serviceId}'");
        }
    }
}
