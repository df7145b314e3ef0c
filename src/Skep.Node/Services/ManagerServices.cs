using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Skep.Manager.Backups;
using Skep.Manager.Loops;
using Skep.Manager.Scheduling;
using Skep.Node.Metrics;
using Skep.Raft;
using Skep.Store.Groups;

namespace Skep.Node.Services;

/// <summary>
/// The services of one manager: opens their groups, starts them, and ends them. A service with a group that has not begun yet starts later,
/// while the manager runs: once every manager is of a build that knows the group.
/// </summary>
internal sealed partial class ManagerServices : IAsyncDisposable
{
    private static readonly TimeSpan RoomPause = TimeSpan.FromSeconds(1);

    private readonly ServiceContext _node;
    private readonly ServiceGroups _groups;
    private readonly ILogger _logger;
    private readonly IReadOnlyList<IManagerService> _services;
    private readonly List<(IManagerService Service, IReadOnlyList<ServiceGroup> Groups)> _open = [];
    private readonly List<IManagerService> _later = [];
    private readonly List<Task> _running = [];
    private readonly ConcurrentBag<Meter> _meters = [];
    private readonly CancellationTokenSource _stopping = new();

    private ManagerServices(ServiceContext node, ServiceGroups groups, IReadOnlyList<IManagerService> services) =>
        (_node, _groups, _services, _logger) = (node, groups, services, node.Logs.CreateLogger<ManagerServices>());

    /// <summary>The parts that fail when the manager cannot go on; known from <see cref="StartAsync"/> on.</summary>
    public IReadOnlyList<Task> Failures => _running;

    /// <summary>What the scheduler shares with the services.</summary>
    public SharedFleet Fleet => _node.Fleet;

    /// <summary>The services' loops that run while this manager leads.</summary>
    public IEnumerable<ManagerLoop> LeaderLoops => _services.SelectMany(static service => service.LeaderLoops);

    /// <summary>Opens the groups that have begun.</summary>
    /// <param name="node">What the services find on this manager.</param>
    /// <param name="groups">Opens their groups.</param>
    /// <param name="services">The services, which this object ends from here on.</param>
    /// <exception cref="NodeStartException">The log's part of a service cannot be read.</exception>
    /// <exception cref="LogFullException">There is no room to begin.</exception>
    public static async Task<ManagerServices> OpenAsync(
        ServiceContext node, ServiceGroups groups, IReadOnlyList<IManagerService> services, CancellationToken ct)
    {
        var all = new ManagerServices(node, groups, services);
        try
        {
            foreach (IManagerService service in services)
            {
                if (!service.Groups.All(g => groups.HasBegun(g.Options.GroupId)))
                {
                    all._later.Add(service);
                    continue;
                }
                var opened = new List<ServiceGroup>();
                foreach (ServiceGroupPlan plan in service.Groups)
                {
                    opened.Add(await all.OpenGroupAsync(plan, ct));
                }
                all._open.Add((service, opened));
            }
            return all;
        }
        catch
        {
            await all.DisposeAsync();
            throw;
        }
    }

    /// <summary>Adds what the services' routes need.</summary>
    public void AddRouteServices(IServiceCollection services)
    {
        foreach (IManagerService service in _services)
        {
            service.AddRouteServices(services);
        }
    }

    /// <summary>Maps the services' routes.</summary>
    public void MapRoutes(IEndpointRouteBuilder routes)
    {
        foreach (IManagerService service in _services)
        {
            service.MapRoutes(routes);
        }
    }

    /// <summary>What the services add to a backup of the cluster.</summary>
    public async Task<ServicesBackup> BackUpAsync(CancellationToken ct)
    {
        var backup = new ServicesBackup();
        foreach (IManagerService service in _services)
        {
            await service.BackUpAsync(backup, ct);
        }
        return backup;
    }

    /// <summary>Has the services serve their clients.</summary>
    /// <exception cref="NodeStartException">One cannot, for a reason that the user can mend.</exception>
    public async Task StartAsync(CancellationToken ct)
    {
        foreach ((IManagerService service, IReadOnlyList<ServiceGroup> groups) in _open)
        {
            await StartAsync(service, groups, ct);
            _running.Add(service.Failure);
        }
        foreach (IManagerService service in _later)
        {
            string groups = string.Join(" and ", service.Groups.Select(static g => g.Name));
            LogLater(_logger, groups);
            _running.Add(Task.Run(() => RunLaterAsync(service, _stopping.Token), CancellationToken.None));
        }
    }

    /// <summary>Ends the services; their groups go on until the log is closed.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_running.Skip(_open.Count)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (Meter meter in _meters)
        {
            meter.Dispose();
        }
        foreach (IManagerService service in _services)
        {
            await service.DisposeAsync();
        }
        _stopping.Dispose();
    }

    private async Task RunLaterAsync(IManagerService service, CancellationToken ct)
    {
        var groups = new List<ServiceGroup>();
        while (groups.Count < service.Groups.Count)
        {
            try
            {
                groups.Add(await OpenGroupAsync(service.Groups[groups.Count], ct));
            }
            catch (LogFullException)
            {
                await Task.Delay(RoomPause, _node.Time, ct);
            }
        }
        await StartAsync(service, groups, ct);
        await service.Failure.WaitAsync(ct);
    }

    private Task StartAsync(IManagerService service, IReadOnlyList<ServiceGroup> groups, CancellationToken ct)
    {
        foreach (ServiceGroup group in groups)
        {
            _meters.Add(NodeMetrics.OfService(group));
        }
        return service.StartAsync(groups, ct);
    }

    private async Task<ServiceGroup> OpenGroupAsync(ServiceGroupPlan plan, CancellationToken ct)
    {
        try
        {
            return await _groups.OpenAsync(plan, ct);
        }
        catch (Exception e) when (e is not (OperationCanceledException or LogFullException))
        {
            throw new NodeStartException(
                $"the {plan.Name} group in the log of {_node.Options.StateDirectory} cannot be opened: {e.Message}", e);
        }
    }

    [LoggerMessage(
        EventId = 2411,
        Level = LogLevel.Information,
        Message = "Consensus for {Service} has not begun. A new group begins once every manager runs a build that knows it; until then "
            + "all managers can go back to the earlier build")]
    private static partial void LogLater(ILogger logger, string service);
}
