using System.Net;
using System.Threading.RateLimiting;
using Docker.Swarmkit.V1;
using Skep.EngineApi.Http;
using Skep.EngineApi.Objects;

namespace Skep.EngineApi.Swarm;

internal sealed class TaskRoutes : IDisposable
{
    private const int MaxSmallFilter = 10;

    // A list of all tasks of a large cluster occupies hundreds of megabytes until its client has read it.
    private readonly ConcurrencyLimiter _fullLists = new(new() { PermitLimit = 2, QueueLimit = 1_000 });

    public static async Task InspectAsync(ApiRequest r, string key)
    {
        SwarmTask task = await r.TaskAsync(key);
        await IngressAddresses.AddAsync(r, [task]);
        await r.RespondAsync(json => TaskShapes.Task.Write(json, ClientForm.Of(task, r.IsReadOnly)));
    }

    public async Task ListAsync(ApiRequest r)
    {
        Filters filters = r.Filters("id", "name", "service", "node", "label", "desired-state", "runtime", "_up-to-date");
        var wanted = new ListTasksRequest.Types.Filters
        {
            IdPrefixes = { filters["id"] },
            NamePrefixes = { filters["name"] },
            Labels = { filters.Labels },
            DesiredStates = { filters.Enums<TaskState>("desired-state") },
            Runtimes = { ServiceRoutes.RuntimesOf(filters) },
            UpToDate = filters["_up-to-date"].Length > 0,
        };
        foreach (string service in filters["service"])
        {
            wanted.ServiceIds.Add((await r.ServiceAsync(service)).Id);
        }
        foreach (string node in filters["node"])
        {
            wanted.NodeIds.Add((await r.NodeAsync(node)).Id);
        }
        bool isFull = wanted.ServiceIds.Count + wanted.NodeIds.Count is 0 or > MaxSmallFilter;
        using RateLimitLease? turn = isFull ? await _fullLists.AcquireAsync(1, r.Timeout) : null;
        if (turn is { IsAcquired: false })
        {
            throw new ApiException(HttpStatusCode.ServiceUnavailable, "too many requests for all tasks; filter by service or node");
        }
        ListTasksResponse response = await r.Control.ListTasksAsync(new() { Filters = wanted }, r.Call);
        await IngressAddresses.AddAsync(r, response.Tasks);
        await r.RespondAsync(response.Tasks, (json, task) => TaskShapes.Task.Write(json, ClientForm.Of(task, r.IsReadOnly)));
    }

    public void Dispose() => _fullLists.Dispose();
}
