using Docker.Swarmkit.V1;
using Skep.Specs.Notations;

namespace Skep.Specs.Flags;

/// <summary>The flags for updates; the flags for rollbacks are the same with another prefix.</summary>
internal sealed class UpdateFlags(string prefix, string what, string task)
{
    private readonly string _duringRollback = prefix == "rollback" ? " during rollback" : "";

    public Flag Delay =>
        field ??= Flag.Text($"--{prefix}-delay", $"delay between task updates{_duringRollback} (0s = none) (default \"0s\")");

    public Flag MaxFailureRatio => field ??= Flag.Text(
        $"--{prefix}-max-failure-ratio",
        $"failure rate to tolerate during the {what}, from 0 to 1 (default 0)",
        "float");

    public Flag Monitor => field ??= Flag.Text(
        $"--{prefix}-monitor", $"time to monitor each {task} task for failure (default \"5s\")", "duration");

    public Flag OnFailure =>
        field ??= Flag.Text(
            $"--{prefix}-on-failure",
            $"action on failure during {what} ({string.Join('|', Actions)}) (default \"pause\")").Alias($"--{prefix}-failure-action")
        .OneOf(Actions);

    public Flag Order => field ??= Flag.Text(
        $"--{prefix}-order", $"order of shutting down old task and starting {task} task (stop-first|start-first) (default \"stop-first\")")
        .OneOf("stop-first", "start-first");

    public Flag Parallelism =>
        field ??= Flag.Count($"--{prefix}-parallelism", $"task update parallelism{_duringRollback} (0 = all at once)");

    public Flag[] All => [Delay, MaxFailureRatio, Monitor, OnFailure, Order, Parallelism];

    private string[] Actions => prefix == "rollback" ? ["pause", "continue"] : ["pause", "continue", "rollback"];

    /// <summary>The settings after applying the flags; the given ones if there are no such flags.</summary>
    public UpdateConfig? Merge(GivenFlags flags, UpdateConfig? present)
    {
        if (!All.Any(flags.Has))
        {
            return present;
        }

        // Without a parallelism, all tasks would be updated concurrently, and the delay would have no effect.
        UpdateConfig config = present ?? new() { Parallelism = ServiceDefaults.UpdateParallelism };
        config.Parallelism = flags.Number(Parallelism, config.Parallelism);
        config.Delay = flags.Duration(Delay, config.Delay);
        config.Monitor = flags.Duration(Monitor, config.Monitor);
        config.MaxFailureRatio = flags.Value(MaxFailureRatio, Scalars.ParseRatio, config.MaxFailureRatio);
        if (flags.Has(OnFailure))
        {
            config.FailureAction = flags.Choice(OnFailure) switch
            {
                "pause" => UpdateConfig.Types.FailureAction.Pause,
                "continue" => UpdateConfig.Types.FailureAction.Continue,
                _ => UpdateConfig.Types.FailureAction.Rollback,
            };
        }
        if (flags.Has(Order))
        {
            config.Order = flags.Choice(Order) == "stop-first"
                ? UpdateConfig.Types.UpdateOrder.StopFirst
                : UpdateConfig.Types.UpdateOrder.StartFirst;
        }
        return config;
    }
}
