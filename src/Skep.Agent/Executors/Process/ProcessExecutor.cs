using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Supervisor.Protocol;

namespace Skep.Agent.Executors.Process;

/// <summary>
/// Runs tasks with the generic runtime `process`. Each is a process of the host in its own cgroup. Its parent is the node's supervisor,
/// which continues to run when the agent exits.
/// </summary>
public sealed class ProcessExecutor : IExecutor
{
    private readonly ProcessExecutorOptions _options;
    private readonly SupervisorClient _supervisor;
    private readonly TaskHomes _homes;

    // Tasks that were started since the node started. They are recorded until leftovers have been removed, because they are not leftovers.
    private volatile ConcurrentDictionary<string, byte>? _begun = new(StringComparer.Ordinal);

    /// <summary>Creates the executor; the supervisor is started with the first task.</summary>
    public ProcessExecutor(ProcessExecutorOptions options, ILoggerFactory loggers)
    {
        _options = options;
        _homes = new TaskHomes(options.StateDir, loggers.CreateLogger<ProcessExecutor>());
        _supervisor = new SupervisorClient(new SupervisorLauncher(
            options.StateDir, options.SupervisorBinary ?? SupervisorLauncher.DefaultBinary, options.SupervisorIdle,
            loggers.CreateLogger<ProcessExecutor>()));
    }

    public bool Handles(SwarmTask task) => task.Spec?.Generic?.Kind == NodeTraits.ProcessRuntime;

    /// <summary>Returns the runtime, without an engine; the node adds platform and resources.</summary>
    public Task<NodeDescription> DescribeAsync(CancellationToken ct) => Task.FromResult(new NodeDescription
    {
        Engine = new EngineDescription { Plugins = { NodeTraits.NewProcessRuntimePlugin() } },
    });

    /// <summary>Does nothing: processes of the host do not depend on the node's object.</summary>
    public Task ConfigureAsync(Node node, CancellationToken ct) => Task.CompletedTask;

    public async Task RemoveOrphansAsync(IReadOnlySet<string> knownTaskIds, CancellationToken ct)
    {
        bool IsKnown(string id) => knownTaskIds.Contains(id) || _begun is not { } begun || begun.ContainsKey(id);
        if (_supervisor.MayKnowTasks)
        {
            await SupervisorErrors.TranslateAsync(async () =>
            {
                IReadOnlyList<TaskReport> reports = await _supervisor.ListAsync(ct);
                await Task.WhenAll(reports.Where(r => !IsKnown(r.TaskId)).Select(r => _supervisor.StopAndRemoveAsync(r.TaskId, ct)));
            });
        }
        await _homes.RemoveUnknownAsync(IsKnown);
        _begun = null;
    }

    public IController CreateController(SwarmTask task, ITaskDependencies dependencies)
    {
        _begun?.TryAdd(task.Id, 0);
        return new ProcessController(task, dependencies, _options, _supervisor, _homes);
    }

    /// <summary>Disconnects from the supervisor, which keeps the tasks running.</summary>
    public ValueTask DisposeAsync() => _supervisor.DisposeAsync();
}
