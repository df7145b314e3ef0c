using System.Net;
using Docker.DotNet.Models;

namespace Skep.Agent.Executors.Docker;

/// <summary>Deletes named volumes of the engine.</summary>
internal static class EngineVolumes
{
    /// <summary>Deletes a volume and its data. The engine refuses while a container uses it.</summary>
    /// <exception cref="TaskTemporaryException">The engine refused, or did not respond.</exception>
    public static async Task RemoveAsync(EngineServices services, string name, CancellationToken ct)
    {
        // The containers of ended tasks are kept for their logs, and they hold the volume.
        var ended = new ContainersListParameters
        {
            All = true,
            Filters = new Dictionary<string, IDictionary<string, bool>>
            {
                ["label"] = AnyOf($"{ContainerLabels.StateDirectory}={services.Options.StateDirectory}"),
                ["volume"] = AnyOf(name),
                ["status"] = AnyOf("created", "exited"),
            },
        };
        try
        {
            foreach (ContainerListResponse container in
                await services.Engine.CallAsync((c, token) => c.Containers.ListContainersAsync(ended, token), ct))
            {
                await UnlessGoneAsync(services.Engine.CallAsync(
                    (c, token) => c.Containers.RemoveContainerAsync(container.ID, new() { RemoveVolumes = true }, token), ct));
            }
            await UnlessGoneAsync(services.Engine.SendAsync(HttpMethod.Delete, $"/volumes/{Uri.EscapeDataString(name)}", null, ct));
        }
        catch (EngineException e)
        {
            throw new TaskTemporaryException(e.Message, e);
        }
    }

    private static Dictionary<string, bool> AnyOf(params string[] values) => values.ToDictionary(static v => v, static _ => true);

    private static async Task UnlessGoneAsync(Task removal)
    {
        try
        {
            await removal;
        }
        catch (EngineException e) when (e.StatusCode == HttpStatusCode.NotFound)
        {
            // It is gone already.
        }
    }
}
