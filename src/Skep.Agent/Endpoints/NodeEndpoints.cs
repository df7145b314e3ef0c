using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Agent.Channels;
using Skep.Api;
using Skep.Networking;
using Skep.V1;

namespace Skep.Agent.Endpoints;

/// <summary>Connects the node's networking to its tasks and to the managers. Disposing it leaves the kernel as it is.</summary>
internal sealed class NodeEndpoints : IAsyncDisposable
{
    private static readonly TimeSpan ResumeTimeout = TimeSpan.FromSeconds(5);

    private readonly Func<NodeDescription?> _node;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _hasSeenRouters;

    /// <param name="needsTable">Whether the node needs the table even without a data path.</param>
    /// <param name="node">Returns the node's description.</param>
    public NodeEndpoints(
        NodeNetworkOptions options,
        Func<bool> needsTable,
        AgentSessions sessions,
        Func<NodeDescription?> node,
        Random random,
        ILogger logger)
    {
        (_node, Time, Stopping) = (node, options.Time, _stopping.Token);
        Network = new NodeNetwork(options with { OnPortProblem = Note }, logger);
        Session = new EndpointSession(
            () => Network.DataPath is not null || _hasSeenRouters || needsTable(), ApplyAsync, Network.ReportStalled, Time, random, logger);
        Drains = new RouterDrains(sessions, Time, logger);
    }

    /// <summary>Called with a task's id and a problem of its published ports; with an empty text when the problem is gone.</summary>
    public event Action<string, string>? Noted;

    public NodeNetwork Network { get; }

    public EndpointSession Session { get; }

    public RouterDrains Drains { get; }

    public TimeProvider Time { get; }

    /// <summary>Canceled when the agent stops.</summary>
    public CancellationToken Stopping { get; }

    public string WhyNoDataPath =>
        _node()?.Engine?.Labels.GetValueOrDefault(DataPathLabels.Unavailable) ?? "start swarmd with --data-path-addr";

    /// <summary>Starts the networking once the resumed tasks are served, so that a restart does not interrupt their traffic.</summary>
    public async Task StartAsync(IEnumerable<TaskEndpoint> running, CancellationToken ct)
    {
        // If the engine does not respond, its tasks are served when it does.
        await Task.WhenAll(running.Select(static endpoint => endpoint.Settled)).WaitAsync(ResumeTimeout, Time, ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
        Network.Start();
        _started.SetResult();
    }

    /// <summary>
    /// Whether routers may send requests to a task. A node without a data path has no table until it learns here that there are routers.
    /// The task's own labels would not do, because a route is added without replacing tasks.
    /// </summary>
    public async Task<bool> IsRoutedAsync(string taskId)
    {
        if (Network.IsRouted(taskId))
        {
            return true;
        }

        if (Session.HasTable || Session.Support != ManagerSupport.Assumed || !await Drains.HasRoutersAsync(taskId, Stopping))
        {
            return false;
        }

        _hasSeenRouters = true;
        return true;
    }

    public void Note(string taskId, string problem) => Noted?.Invoke(taskId, problem);

    /// <summary>Cancels the withdrawals and removals that are in progress.</summary>
    public Task StopAsync() => _stopping.CancelAsync();

    public async ValueTask DisposeAsync()
    {
        await Network.DisposeAsync();
        _stopping.Dispose();
    }

    private async Task ApplyAsync(EndpointUpdate update, CancellationToken ct)
    {
        await _started.Task.WaitAsync(ct);
        await Network.ApplyAsync(update, ct);
    }
}
