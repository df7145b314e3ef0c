using System.CommandLine;
using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Specs;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Services;

/// <summary>The flags for updates; the flags for rollbacks are the same with another prefix.</summary>
internal sealed class UpdateFlags(string prefix, string what, string task)
{
    private readonly string _duringRollback = prefix == "rollback" ? " during rollback" : "";

    public Option<string> Delay =>
        field ??= CommonFlags.Text($"--{prefix}-delay", $"delay between task updates{_duringRollback} (0s = none) (default \"0s\")");

    public Option<string> MaxFailureRatio => field ??= CommonFlags.Text(
        $"--{prefix}-max-failure-ratio",
        $"share of tasks that may fail before the {what} counts as failed, from 0 to 1 (default 0)",
        "float");

    public Option<string> Monitor => field ??= CommonFlags.Text(
        $"--{prefix}-monitor", $"time for which failures of {task} tasks count against the {what} (default \"5s\")", "duration");

    public Option<string> OnFailure =>
        field ??= CommonFlags.Text(
            $"--{prefix}-on-failure",
            $"action on failure during {what} ({string.Join('|', Actions)}) (default \"pause\")").Alias($"--{prefix}-failure-action");

    public Option<string> Order => field ??= CommonFlags.Text(
        $"--{prefix}-order", $"order of shutting down old task and starting {task} task (stop-first|start-first) (default \"stop-first\")");

    public Option<ulong> Parallelism =>
        field ??= CommonFlags.Count($"--{prefix}-parallelism", $"task update parallelism{_duringRollback} (0 = all at once)");

    public Option[] All => [Delay, MaxFailureRatio, Monitor, OnFailure, Order, Parallelism];

    private string[] Actions => prefix == "rollback" ? ["pause", "continue"] : ["pause", "continue", "rollback"];

    /// <summary>The settings after applying the flags; the given ones if there are no such flags.</summary>
    public UpdateConfig? Merge(Session s, UpdateConfig? present)
    {
        if (!All.Any(s.Has))
        {
            return present;
        }

        // Without a parallelism, all tasks would be updated at once, and the delay would have no effect.
        UpdateConfig config = present ?? new() { Parallelism = ServiceDefaults.UpdateParallelism };
        config.Parallelism = s.Number(Parallelism, config.Parallelism);
        config.Delay = s.Time(Delay, config.Delay);
        config.Monitor = s.Time(Monitor, config.Monitor);
        config.MaxFailureRatio = s.Has(MaxFailureRatio) ? Ratio(s) : config.MaxFailureRatio;
        if (s.Has(OnFailure))
        {
            config.FailureAction = Choice.Of(s, OnFailure, Actions) switch
            {
                "pause" => UpdateConfig.Types.FailureAction.Pause,
                "continue" => UpdateConfig.Types.FailureAction.Continue,
                _ => UpdateConfig.Types.FailureAction.Rollback,
            };
        }
        if (s.Has(Order))
        {
            config.Order = Choice.Of(s, Order, "stop-first", "start-first") == "stop-first"
                ? UpdateConfig.Types.UpdateOrder.StopFirst
                : UpdateConfig.Types.UpdateOrder.StartFirst;
        }
        return config;
    }

    private float Ratio(Session s)
    {
        string text = s.Text(MaxFailureRatio, "");
        return float.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out float ratio) && ratio <= 1
            ? ratio
            : throw new UserException(
                $"invalid argument \"{text}\" for {MaxFailureRatio.Name}: expected a number from 0 to 1, such as 0.25");
    }
}
