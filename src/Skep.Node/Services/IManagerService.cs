using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Manager.Backups;
using Skep.Manager.Loops;
using Skep.Manager.Scheduling;
using Skep.Store.Durability;
using Skep.Store.Groups;

namespace Skep.Node.Services;

/// <summary>
/// A service that managers offer beside the cluster's own, such as coordination. A node makes one each time it becomes a manager, and
/// disposes of it when it stops being one. <see cref="ManagerServices"/> calls the members in the order in which they stand here.
/// </summary>
internal interface IManagerService : IAsyncDisposable
{
    /// <summary>The consensus groups of the service. Every manager opens them, also where its flags offer the service to nobody.</summary>
    IReadOnlyList<ServiceGroupPlan> Groups { get; }

    /// <summary>The loops that the manager runs while it leads.</summary>
    IReadOnlyList<ManagerLoop> LeaderLoops => [];

    /// <summary>Adds what <see cref="MapRoutes"/> needs: a gRPC service is a singleton here.</summary>
    void AddRouteServices(IServiceCollection services)
    {
    }

    /// <summary>Maps the calls that the service answers on the manager's own ports, if there are any.</summary>
    void MapRoutes(IEndpointRouteBuilder routes)
    {
    }

    /// <summary>Begins to serve clients, where the flags say so.</summary>
    /// <param name="groups">The opened <see cref="Groups"/>, in the same order. The node closes them after the service.</param>
    /// <exception cref="NodeStartException">It cannot serve, for a reason that the user can mend.</exception>
    Task StartAsync(IReadOnlyList<ServiceGroup> groups, CancellationToken ct);

    /// <summary>Adds what the service has agreed on to a backup of the cluster.</summary>
    Task BackUpAsync(ServicesBackup backup, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Fails when the service cannot go on after its start. The node then stops and says why.</summary>
    Task Failure { get; }
}

/// <summary>What a service finds on its manager.</summary>
/// <param name="Options">How the node runs.</param>
/// <param name="Identity">Who the node is.</param>
/// <param name="Store">The cluster's objects, and the managers.</param>
internal sealed record ServiceContext(
    NodeOptions Options, NodeIdentitySource Identity, DurableStore Store, TimeProvider Time, ILoggerFactory Logs)
{
    /// <summary>The nodes and what is on them, while this manager's scheduler runs.</summary>
    public SharedFleet Fleet { get; } = new();
}
