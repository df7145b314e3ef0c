using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Specs;
using Skep.V1;
using RowState = Skep.V1.ServiceRow.Types.State;

namespace Skep.Manager.Why;

/// <summary>Says in one sentence what is wrong with a service. Alerts carry it, so it quotes nothing from an engine or a task.</summary>
internal static class Headline
{
    /// <summary>Empty if the service has converged.</summary>
    /// <param name="reason">The reason for its state.</param>
    public static string Of(ServiceDigest service, Reason? reason, WhySnapshot cluster)
    {
        string running = $"{service.Count.RunningTasks} of {UserText.Count(service.Wanted, "task")} running";
        return service.State switch
        {
            RowState.Paused when service.IsDown => $"No task runs. {Failures(service, cluster) ?? "A task failed"}; the update is paused",
            RowState.Paused => $"{Failures(service, cluster) ?? "A task failed"}; the update is paused",
            RowState.Unstable => Failures(service, cluster) ?? $"Crashed {service.Crashes} times",
            RowState.Failing when service.Cause is null && cluster.RouteOutageOf(service.Service) is { } outage =>
                RouteOutages.Describe(outage),
            RowState.Failing when service.Cause is { } task && TaskExplainer.IsImpaired(task) => Impaired(service, task, cluster),
            RowState.Failing => Failures(service, cluster) ?? (service.Schedule is null ? $"Failing, {running}" : "Its last run failed"),
            RowState.Waiting => reason is { EngineMessage: "" } ? $"{running}: {reason.Summary}" : $"Waiting for a node, {running}",
            RowState.Updating => service.Service.AwaitsPromotion() ? "Testing an update with canaries" : $"Updating, {running}",
            RowState.Starting when cluster.TasksOf(service.Service.Id).Any(static t => t.IsStoppingWithMachine()) =>
                $"A machine is shutting down, {running}",
            RowState.Starting => $"Starting, {running}",
            _ => "",
        };
    }

    public static string Impaired(ServiceDigest service, SwarmTask task, WhySnapshot cluster)
    {
        Node? found = cluster.NodeOf(task);
        string node = found is null ? task.NodeId : NodeNames.Of(found);
        string cause = task.Status switch
        {
            var status when TaskErrors.IsEngineUnresponsive(status.Err) && NodeTraits.IsShuttingDown(found?.Description) =>
                $"Node {node} is shutting down, and its container engine does not respond",
            var status when TaskErrors.IsEngineUnresponsive(status.Err) => $"The container engine on {node} does not respond",
            var status when TaskErrors.IsFailingItsCheck(status) =>
                $"The health check of task {ObjectNames.ServiceAndSlot(task)} on {node} is failing",
            _ => $"Node {node} reports a problem with task {ObjectNames.ServiceAndSlot(task)}",
        };
        return service.IsDown ? $"No task runs. {cause}" : cause;
    }

    private static string? Failures(ServiceDigest digest, WhySnapshot cluster)
    {
        Service service = digest.Service;
        var check = new DirtyCheck(service);
        List<SwarmTask> ended =
        [
            .. cluster.TasksOf(service.Id)
                .Where(t => ServiceFailures.IsFailure(t) || (t.Observed() == TaskState.Complete && !service.Spec.IsJob()))
                .Where(t => service.IsCurrent(t) && !check.IsDirty(t, cluster.NodeOf(t))),
        ];
        SwarmTask? finalExit = digest.Cause is { } cause && cause.Observed() == TaskState.Complete ? cause : null;
        if ((finalExit ?? ended.MaxBy(static t => t.ReportedAt())) is not { } last)
        {
            return null;
        }
        List<SwarmTask> recent =
            ended.FindAll(t => ServiceFailures.IsFailure(t) && last.ReportedAt() - t.ReportedAt() < ServiceFailures.QuietPeriod);
        ulong count = Math.Max((ulong)recent.Count, cluster.FailuresOf(service)?.Series?.Crashes ?? 0);
        bool hasSeveralCauses = ServiceFailures.IsFailure(last) && recent.DistinctBy(static t => FailureText.Of(t, 1)).Count() > 1;
        return hasSeveralCauses
            ? $"Failed {count} times with different causes. The last: {FailureText.Of(last, 1)}"
            : FailureText.Of(last, count);
    }
}
