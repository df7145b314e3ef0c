using Docker.Swarmkit.V1;
using Skep.Specs.Labels;

namespace Skep.Specs;

/// <summary>
/// What a service with the label <c>skep.defaults=compose</c> gets where its spec is silent. The task's agent applies them, because only
/// it knows why a container has ended. So with an agent or a leader that does not know them, Swarm's defaults apply. Pure.
/// </summary>
public static class ComposeDefaults
{
    /// <summary>How long a task's health check may fail before its first success. Its status says so.</summary>
    public static readonly TimeSpan StartPeriod = TimeSpan.FromMinutes(10);

    /// <summary>Whether a task of this service is not restarted if it exits with 0 by itself.</summary>
    public static bool IsExitFinal(ServiceSpec spec) => AreIn(SkepLabels.Requested(spec)) && spec.Task?.Restart is null && !spec.IsJob();

    /// <summary>The same for a task.</summary>
    public static bool IsExitFinal(SwarmTask task) => AreIn(SkepLabels.Of(task)) && task.Spec?.Restart is null && task.JobIteration is null;

    /// <summary>Whether an exit with 0 on a stop signal counts as a failure, so that the task is restarted.</summary>
    public static bool RestartsIfStopped(SwarmTask task) => AreIn(SkepLabels.Of(task)) && task.JobIteration is null
        && task.Spec?.Restart is null or { Condition: RestartPolicy.Types.RestartCondition.OnFailure };

    /// <summary>Whether a task has <see cref="StartPeriod"/>.</summary>
    public static bool HasStartPeriod(SwarmTask task) =>
        AreIn(SkepLabels.Of(task)) && task.Spec?.Container?.Healthcheck?.StartPeriod is null;

    /// <summary>The names that Compose would have for a task's stack and service; null for a task without these defaults.</summary>
    public static (string Project, string Service)? ProjectAndServiceOf(SwarmTask task) =>
        AreIn(SkepLabels.Of(task)) && StackLabels.StackOf(task.ServiceAnnotations) is { } stack
        && task.ServiceAnnotations.Name.StartsWith($"{stack}_", StringComparison.Ordinal)
            ? (stack, task.ServiceAnnotations.Name[(stack.Length + 1)..])
            : null;

    private static bool AreIn(SkepLabels labels) => labels[SkepLabels.Defaults] == SkepLabels.OfCompose;
}
