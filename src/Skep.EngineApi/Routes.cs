using System.Net;
using System.Threading.RateLimiting;
using Skep.EngineApi.Engine;
using Skep.EngineApi.Events;
using Skep.EngineApi.Http;
using Skep.EngineApi.Swarm;

namespace Skep.EngineApi;

/// <summary>Decides who serves a request: the cluster, the node's engine, or nobody.</summary>
internal sealed class Routes(EngineApiOptions options, LocalEngine engine, SystemRoutes system, EventRoutes events) : IDisposable
{
    // No path below these reaches the engine, which would otherwise create or change a swarm of its own.
    private static readonly HashSet<string> SwarmRoots =
        new(["swarm", "services", "tasks", "nodes", "secrets", "configs"], StringComparer.OrdinalIgnoreCase);

    private readonly NetworkRoutes _networks = new(engine);
    private readonly TaskRoutes _tasks = new();

    // Read-only clients are not trusted, and each response stays in memory until its client has read it.
    private readonly ConcurrencyLimiter _untrustedReads = new(new() { PermitLimit = 8, QueueLimit = 1_000 });

    public async Task ServeAsync(ApiRequest request)
    {
        bool isSwarm = request.Path is [var root, ..] && SwarmRoots.Contains(root);
        if (!request.IsManager && !isSwarm && engine.Exists)
        {
            await (ServeOnWorker(request) ?? ServeContainers(request) ?? engine.ForwardAsync(request));
            return;
        }
        request.Version.CheckSupported();
        using RateLimitLease? turn = request is { IsReadOnly: true, Path: not ["events" or "_ping"] }
            ? await _untrustedReads.AcquireAsync(1, request.Timeout)
            : null;
        if (turn is { IsAcquired: false })
        {
            throw new ApiException(HttpStatusCode.ServiceUnavailable, "too many concurrent requests; try again");
        }
        Task? serving = ServeReadOnly(request);
        if (serving is null && request.IsReadOnly)
        {
            throw new ApiException(
                HttpStatusCode.Forbidden,
                "this socket is read-only: it serves only GET of /_ping, /version, /info, /events, /services, "
                + "/tasks, /nodes and /networks");
        }
        serving ??= ServeOther(request) ?? ServeContainers(request);
        await (serving ?? (isSwarm ? throw ApiException.PageNotFound() : EngineRoutes.ServeAsync(request, engine)));
    }

    public void Dispose()
    {
        _tasks.Dispose();
        _untrustedReads.Dispose();
    }

    // This is the allow-list of the read-only mode.
    private Task? ServeReadOnly(ApiRequest r) => r.Method is not ("GET" or "HEAD") ? null : r.Path switch
    {
        ["_ping"] => system.PingAsync(r),
        ["version"] => system.VersionAsync(r),
        ["info"] => system.InfoAsync(r),
        ["events"] => events.StreamAsync(r),
        ["services"] => ServiceRoutes.ListAsync(r, options.NodeId()),
        ["services", var id] => ServiceRoutes.InspectAsync(r, id, options.NodeId()),
        ["tasks"] => _tasks.ListAsync(r),
        ["tasks", var id] => TaskRoutes.InspectAsync(r, id),
        ["nodes"] => NodeRoutes.ListAsync(r),
        ["nodes", var id] => NodeRoutes.InspectAsync(r, id),
        ["networks"] => _networks.ListAsync(r),
        ["networks", var id] => _networks.InspectAsync(r, id),
        _ => null,
    };

    // Some clients negotiate the API version from the body of /version.
    private Task? ServeOnWorker(ApiRequest r) => (r.Method, r.Path) switch
    {
        ("GET", ["version"]) => system.VersionAsync(r),
        ("GET", ["info"]) => system.InfoAsync(r),
        ("GET", ["networks"]) => IfEngineRespondsAsync(r, () => _networks.ListAsync(r)),
        ("GET", ["networks", var id]) => IfEngineRespondsAsync(r, () => _networks.InspectAsync(r, id)),
        ("POST", ["networks", var id, "connect" or "disconnect"]) => IfEngineRespondsAsync(r, () => _networks.ConnectAsync(r, id)),
        ("POST", ["networks", "prune"]) => _networks.PruneAsync(r),
        _ => null,
    };

    // Otherwise its networks would seem to be gone.
    private async Task IfEngineRespondsAsync(ApiRequest r, Func<Task> serve) =>
        await (await engine.TryGetAsync(r, "/networks") is null ? engine.ForwardAsync(r) : serve());

    private Task? ServeContainers(ApiRequest r) => (r.Method, r.Path) switch
    {
        _ when !engine.Exists => null,
        ("GET", ["containers", "json"]) => ContainerRoutes.ListAsync(r, engine),
        ("GET", ["containers", _, "json"]) => ContainerRoutes.InspectAsync(r, engine),
        ("POST", ["containers", "create"]) when options.Attacher() is { } attacher =>
            new ContainerCreation(engine, attacher).CreateAsync(r),
        _ => null,
    };

    private Task? ServeOther(ApiRequest r) => (r.Method, r.Path) switch
    {
        ("POST", ["services", "create"]) => ServiceRoutes.CreateAsync(r),
        ("POST", ["services", var id, "update"]) => ServiceRoutes.UpdateAsync(r, id),
        ("DELETE", ["services", var id]) => ServiceRoutes.RemoveAsync(r, id),
        ("GET", ["services", var id, "logs"]) => LogRoutes.OfServiceAsync(r, id),
        ("GET", ["tasks", var id, "logs"]) => LogRoutes.OfTaskAsync(r, id),
        ("POST", ["nodes", var id, "update"]) => NodeRoutes.UpdateAsync(r, id),
        ("DELETE", ["nodes", var id]) => NodeRoutes.RemoveAsync(r, id),
        ("GET", ["secrets"]) => SecretRoutes.ListAsync(r),
        ("GET", ["secrets", var id]) => SecretRoutes.InspectAsync(r, id),
        ("POST", ["secrets", "create"]) => SecretRoutes.CreateAsync(r),
        ("POST", ["secrets", var id, "update"]) => SecretRoutes.UpdateAsync(r, id),
        ("DELETE", ["secrets", var id]) => SecretRoutes.RemoveAsync(r, id),
        ("GET", ["configs"]) => ConfigRoutes.ListAsync(r),
        ("GET", ["configs", var id]) => ConfigRoutes.InspectAsync(r, id),
        ("POST", ["configs", "create"]) => ConfigRoutes.CreateAsync(r),
        ("POST", ["configs", var id, "update"]) => ConfigRoutes.UpdateAsync(r, id),
        ("DELETE", ["configs", var id]) => ConfigRoutes.RemoveAsync(r, id),
        ("POST", ["networks", "create"]) => _networks.CreateAsync(r),
        ("POST", ["networks", "prune"]) => _networks.PruneAsync(r),
        ("POST", ["networks", var id, "connect" or "disconnect"]) => _networks.ConnectAsync(r, id),
        ("DELETE", ["networks", var id]) => _networks.RemoveAsync(r, id),
        ("GET", ["swarm"]) => ClusterRoutes.InspectAsync(r),
        ("GET", ["swarm", "unlockkey"]) => ClusterRoutes.UnlockKeyAsync(r),
        ("POST", ["swarm", "update"]) => ClusterRoutes.UpdateAsync(r),
        ("POST", ["swarm", "init" or "join"]) => throw ClusterRoutes.AlreadyJoined(),
        ("POST", ["swarm", "leave"]) => throw ClusterRoutes.CannotLeave(),
        ("POST", ["swarm", "unlock"]) => throw ClusterRoutes.CannotUnlock(),
        _ => null,
    };
}
