using Docker.Swarmkit.V1;
using Skep.Specs;

namespace Skep.Manager.Orchestration;

/// <summary>The settings for an update or a rollback, with defaults filled in.</summary>
/// <param name="Parallelism">How many slots to update at the same time; 0 on the wire means all.</param>
/// <param name="Delay">The pause after each slot.</param>
/// <param name="Monitor">How long a running new task can still count as a failure of the update.</param>
/// <param name="MaxFailureRatio">The fraction of slots that may fail.</param>
/// <param name="OnFailure">What to do if more fail.</param>
/// <param name="StartFirst">Whether the new task must run before the old one stops.</param>
internal sealed record UpdateSettings(
    int Parallelism,
    TimeSpan Delay,
    TimeSpan Monitor,
    float MaxFailureRatio,
    UpdateConfig.Types.FailureAction OnFailure,
    bool StartFirst)
{
    /// <summary>Reads the settings for updates, or for rollbacks, of a service.</summary>
    public static UpdateSettings Of(ServiceSpec spec, bool rollback)
    {
        UpdateConfig config = (rollback ? spec.Rollback : spec.Update) ?? ServiceDefaults.NewUpdateConfig();
        TimeSpan delay = ServiceDefaults.TimeOf(config.Delay, TimeSpan.Zero);
        TimeSpan monitor = ServiceDefaults.TimeOf(config.Monitor, ServiceDefaults.UpdateMonitor);
        if (delay >= monitor)
        {
            // Otherwise a failure during the pause would only be noticed after the next slot was started, as in SwarmKit.
            monitor = delay + TimeSpan.FromSeconds(1);
        }
        return new(
            config.Parallelism is 0 or > int.MaxValue ? int.MaxValue : (int)config.Parallelism,
            delay,
            monitor,
            config.MaxFailureRatio,
            config.FailureAction,
            config.Order == UpdateConfig.Types.UpdateOrder.StartFirst);
    }
}
