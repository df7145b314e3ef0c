using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Manager.Health;
using Skep.Manager.Loops;
using Skep.Manager.Stacks;
using Skep.Store.Durability;
using Skep.V1;

namespace Skep.Manager;

/// <summary>
/// The areas of a manager, each built on those before it. The node maps their gRPC services; this class opens no socket.
/// </summary>
public sealed class ManagerParts : IAsyncDisposable
{
    private readonly ManagerContext _manager;
    private readonly HealthService _health;

    /// <summary>Creates all parts without starting them.</summary>
    public ManagerParts(DurableStore durable, NodeIdentitySource identity, ManagerHostParts host, TimeProvider time, ILoggerFactory logs)
    {
        _manager = new(durable.Store, durable.Members, identity, time, logs);
        var tasks = new TasksArea(_manager, host.Fleet);
        Nodes = new(_manager, host.Keys, host.Transport, host.UsageFile);
        Quorum = new(_manager, Nodes, host.Groups, host.Transport.Reach);
        Storage = new(_manager, tasks, Nodes, Quorum, host.Records, host.ImageDirectory, StoredDeployments.PendingSpecs);
        Traffic = new(_manager, Nodes);
        ControlArea.Register(_manager, Quorum, Storage);
        Status = new(_manager, tasks, Nodes, Quorum, Storage, Traffic, host);
        Deployments = new(_manager, tasks, Nodes, Storage, Traffic, Status.Why, host.Streams);

        _manager.AddLeaderLoops(host.LeaderLoops);
        _health = _manager.AddService(new HealthService());
    }

    /// <inheritdoc cref="NodesArea"/>
    public NodesArea Nodes { get; }

    /// <inheritdoc cref="QuorumArea"/>
    public QuorumArea Quorum { get; }

    /// <inheritdoc cref="StorageArea"/>
    public StorageArea Storage { get; }

    /// <inheritdoc cref="TrafficArea"/>
    public TrafficArea Traffic { get; }

    /// <inheritdoc cref="StatusArea"/>
    public StatusArea Status { get; }

    /// <inheritdoc cref="DeploymentsArea"/>
    public DeploymentsArea Deployments { get; }

    public IReadOnlyList<object> GrpcServices => _manager.Services;

    /// <summary>How many problems there are of each kind and severity. Only the leader knows them all.</summary>
    public IEnumerable<KeyValuePair<(string Kind, ProblemSeverity Severity), int>> CountProblems() =>
        _manager.Problems.FindListed().CountBy(static problem => (problem.Kind, problem.Severity));

    /// <summary>Starts the loops that run on every manager.</summary>
    public void Start()
    {
        foreach (ManagerLoop loop in _manager.Loops)
        {
            loop.Start();
        }
        _health.Set(HealthService.Raft, serving: true);
        _health.Set(HealthService.ControlApi, serving: true);
    }

    /// <summary>Starts the loops that run on the leader.</summary>
    public void StartLeading()
    {
        foreach (Action handler in _manager.ElectionHandlers)
        {
            handler();
        }
        foreach (ManagerLoop loop in _manager.LeaderLoops)
        {
            loop.Start();
        }
    }

    /// <summary>Stops the loops that run on the leader, and waits for them.</summary>
    public Task StopLeadingAsync() => Task.WhenAll(_manager.LeaderLoops.Select(static loop => loop.StopAsync()));

    /// <summary>Stops all loops and waits for them.</summary>
    public async ValueTask DisposeAsync()
    {
        _health.Set(HealthService.Raft, serving: false);
        _health.Set(HealthService.ControlApi, serving: false);
        await StopLeadingAsync();
        await Task.WhenAll(_manager.Loops.Select(static loop => loop.StopAsync()));
        await Storage.Images.DisposeAsync();
    }
}
