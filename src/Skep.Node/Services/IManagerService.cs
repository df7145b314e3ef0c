using System.Net;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Manager.Backups;
using Skep.Manager.Loops;
using Skep.Manager.Scheduling;
using Skep.Specs.Labels;
using Skep.Store.Durability;
using Skep.Store.Groups;

namespace Skep.Node.Services;

/// <summary>
/// A service that runs on managers, such as coordination. A node creates it when it becomes a manager, and disposes it when it stops being
/// one. <see cref="ManagerServices"/> calls the members in their declared order.
/// </summary>
internal interface IManagerService : IAsyncDisposable
{
    /// <summary>The service's Raft groups. Every manager opens them, even if its flags do not enable the service.</summary>
    IReadOnlyList<ServiceGroupPlan> Groups { get; }

    /// <summary>The loops that the manager runs while it leads.</summary>
    IReadOnlyList<ManagerLoop> LeaderLoops => [];

    /// <summary>Adds the calls that it serves on the manager's own listeners, if there are any.</summary>
    void AddGrpcServices(GrpcServices services)
    {
    }

    /// <summary>Starts serving clients, if the flags enable that.</summary>
    /// <param name="groups">The opened <see cref="Groups"/>, in the same order. The node closes them after the service.</param>
    /// <exception cref="NodeStartException">It cannot serve, for a reason that the user can fix.</exception>
    Task StartAsync(IReadOnlyList<ServiceGroup> groups, CancellationToken ct);

    /// <summary>Serves an authorized stream of a node's relay; null if it is for another service.</summary>
    /// <param name="client">The address that identifies the relay's client.</param>
    Task? ServeRelay(BuiltInService service, Stream relay, IPEndPoint client, CancellationToken ct) => null;

    /// <summary>Adds the service's replicated state to a backup of the cluster.</summary>
    Task BackUpAsync(ServicesBackup backup, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Faults if the service cannot continue after its start. The node then stops and reports the error.</summary>
    Task Failure { get; }
}

/// <summary>What a manager provides to its services.</summary>
/// <param name="Store">The cluster's objects, and the managers.</param>
internal sealed record ServiceContext(
    NodeOptions Options, NodeIdentitySource Identity, DurableStore Store, TimeProvider Time, ILoggerFactory Logs)
{
    /// <summary>The nodes and what is on them, while this manager's scheduler runs.</summary>
    public SharedFleet Fleet { get; } = new();
}
