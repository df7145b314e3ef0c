using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager;
using Skep.Manager.Backups;
using Skep.Manager.Loops;
using Skep.Manager.Scheduling;
using Skep.Node.Metrics;
using Skep.Raft;
using Skep.Specs.Labels;
using Skep.Store.Groups;

namespace Skep.Node.Services;

/// <summary>
/// The services of one manager: opens their Raft groups, and starts and stops them. A service whose group does not exist yet starts later,
/// once every manager runs a version that supports the group.
/// </summary>
internal sealed partial class ManagerServices : IAsyncDisposable
{
    private static readonly TimeSpan DiskFullDelay = TimeSpan.FromSeconds(1);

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

    /// <summary>The tasks that fault if a service fails; complete after <see cref="StartAsync"/>.</summary>
    public IReadOnlyList<Task> Failures => _running;

    /// <summary>What the scheduler shares with the services.</summary>
    public SharedFleet Fleet => _node.Fleet;

    public StreamsFacts Streams => _services.OfType<StreamsOnManager>().Single().Facts;

    public IStreamsRecords Records => _services.OfType<StreamsOnManager>().Single().Records;

    public Func<string?> ConsoleUrl => _services.OfType<ConsoleOnManager>().Single().Url;

    /// <summary>The services' loops that run while this manager leads.</summary>
    public IEnumerable<ManagerLoop> LeaderLoops => _services.SelectMany(static service => service.LeaderLoops);

    /// <summary>Opens the groups that already exist.</summary>
    /// <param name="services">The services. This object takes ownership of them.</param>
    /// <exception cref="NodeStartException">A service's part of the log cannot be read.</exception>
    /// <exception cref="LogFullException">The disk is full.</exception>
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

    public void AddGrpcServices(GrpcServices services)
    {
        foreach (IManagerService service in _services)
        {
            service.AddGrpcServices(services);
        }
    }

    /// <summary>Passes an authorized stream of a node's relay to its service.</summary>
    public Task ServeRelayAsync(BuiltInService service, Stream relay, IPEndPoint client, CancellationToken ct) =>
        _services.Select(s => s.ServeRelay(service, relay, client, ct)).OfType<Task>().First();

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

    /// <summary>Starts the services.</summary>
    /// <exception cref="NodeStartException">One cannot start, for a reason that the user can fix.</exception>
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

    /// <summary>Stops the services. Their groups continue until the log is closed.</summary>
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
                await Task.Delay(DiskFullDelay, _node.Time, ct);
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
                $"cannot open the Raft group {plan.Name} in {_node.Options.StateDirectory}: {e.Message}", e);
        }
    }

    [LoggerMessage(
        EventId = 2411,
        Level = LogLevel.Information,
        Message = "The Raft group for {Service} has not started. It starts once every manager runs a version that supports it; until then, "
            + "all managers can be downgraded")]
    private static partial void LogLater(ILogger logger, string service);
}
