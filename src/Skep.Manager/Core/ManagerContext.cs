using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Manager.Loops;
using Skep.Manager.Problems;
using Skep.Store;
using Skep.Store.Members;

namespace Skep.Manager;

/// <summary>What every area of a manager uses, and where it registers its gRPC services, loops and problems.</summary>
internal sealed class ManagerContext(
    ClusterStore store, GroupMembers members, NodeIdentitySource identity, TimeProvider time, ILoggerFactory logs)
{
    private readonly List<object> _services = [];
    private readonly List<ManagerLoop> _loops = [];
    private readonly List<ManagerLoop> _leaderLoops = [];
    private readonly List<Action> _electionHandlers = [];

    public ClusterStore Store => store;

    public GroupMembers Members => members;

    public NodeIdentitySource Identity => identity;

    public TimeProvider Time => time;

    public ILoggerFactory Logs => logs;

    public ProblemList Problems { get; } = new();

    public IReadOnlyList<ManagerLoop> Loops => _loops;

    public IReadOnlyList<ManagerLoop> LeaderLoops => _leaderLoops;

    public IReadOnlyList<object> Services => _services;

    public IReadOnlyList<Action> ElectionHandlers => _electionHandlers;

    public ILogger<T> Logger<T>() => logs.CreateLogger<T>();

    /// <summary>Registers a gRPC service, and returns it.</summary>
    public T AddService<T>(T service)
        where T : class
    {
        _services.Add(service);
        return service;
    }

    /// <summary>Registers loops that run on every manager.</summary>
    public void AddLoops(params IEnumerable<ManagerLoop> loops) => _loops.AddRange(loops);

    /// <summary>Registers loops that run while this manager leads.</summary>
    public void AddLeaderLoops(params IEnumerable<ManagerLoop> loops) => _leaderLoops.AddRange(loops);

    /// <summary>Registers a step that the leader repeats.</summary>
    /// <param name="begin">Returns the step, with fresh state, each time this manager becomes the leader.</param>
    /// <typeparam name="T">The category of the loop's log messages.</typeparam>
    public void AddLeaderStep<T>(TimeSpan interval, Func<Func<CancellationToken, Task>> begin) =>
        AddLeaderLoops(new PeriodicLoop(interval, begin, time, Logger<T>()));

    /// <summary>Registers what to do when this manager becomes the leader, before its loops start.</summary>
    public void OnElected(Action handler) => _electionHandlers.Add(handler);
}
