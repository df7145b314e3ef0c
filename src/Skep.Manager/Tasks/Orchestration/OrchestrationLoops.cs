using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Manager.Orchestration;

/// <summary>The loops that keep the tasks of all services in line with their specs. They run only on the leader.</summary>
internal static class OrchestrationLoops
{
    /// <summary>Creates all loops without starting them.</summary>
    public static IReadOnlyList<ManagerLoop> All(ClusterStore store, WaitingTasks waiting, TimeProvider time, ILoggerFactory loggers) =>
    [
        new OrchestratorLoop(store, waiting, time, loggers.CreateLogger<OrchestratorLoop>()),
        new TaskReaperLoop(store, time, loggers.CreateLogger<TaskReaperLoop>()),
        new ConstraintEnforcerLoop(store, time, loggers.CreateLogger<ConstraintEnforcerLoop>()),
    ];
}

/// <summary>Runs the <see cref="Orchestrator"/>.</summary>
internal sealed class OrchestratorLoop(ClusterStore store, WaitingTasks waiting, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, new Orchestrator(store, time, Ids.New, waiting), time, logger)
{
    protected override async Task RunAsync(CancellationToken ct)
    {
        using var meter = new Meter("Skep");
        meter.CreateObservableGauge(
            "skep.orchestrator.queued_tasks", () => waiting.Queue.Tasks, description: "Tasks that wait to be created during a burst");
        try
        {
            await base.RunAsync(ct);
        }
        finally
        {
            waiting.Queue.Clear();
        }
    }
}

/// <summary>Runs the <see cref="TaskReaper"/>.</summary>
internal sealed class TaskReaperLoop(ClusterStore store, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, new TaskReaper(store, time), time, logger);

/// <summary>Runs the <see cref="ConstraintEnforcer"/>.</summary>
internal sealed class ConstraintEnforcerLoop(ClusterStore store, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, new ConstraintEnforcer(store, time), time, logger);
