using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Problems;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>The problem of a service that replicates its volumes, while some of its members are not healthy for any reason.</summary>
internal static class Redundancy
{
    // Longer than a member's restart for an update or a backup.
    private static readonly TimeSpan Delay = TimeSpan.FromMinutes(3);

    /// <param name="cause">The service's problem, as for any other service.</param>
    public static Problem AddTo(Problem cause, ServiceDigest service, WhySnapshot cluster)
    {
        if (!SkepLabels.Of(service.Service).HasReplicatedVolumes)
        {
            return cause;
        }
        ulong wanted = service.Wanted;
        ulong healthy = (ulong)cluster.TasksOf(service.Service.Id).Count(task => task.IsHealthy(cluster.NodeOf(task)));
        if (healthy >= wanted)
        {
            return cause;
        }
        bool isFailingItsCheck = TaskErrors.IsFailingItsCheck(service.Cause?.Status);
        if (wanted == 1)
        {
            return isFailingItsCheck ? cause with { Severity = ProblemSeverity.Critical } : cause;
        }
        ProblemSeverity severity = Problem.CriticalIf(healthy < 2 || cause.Severity == ProblemSeverity.Critical);
        return cause with { Severity = severity, AlertAfter = cause.AlertAfter ?? Delay, Describe = Describe };

        ProblemText Describe()
        {
            ProblemText text = cause.Describe();
            Node? down = FindDownNode(cluster.TasksOf(service.Service.Id), cluster);
            string logs = $"The members' logs say what they wait for: swarmctl service logs {service.Name}";
            if (healthy == 0)
            {
                return text with
                {
                    Summary = $"It is down: none of its {wanted} members is healthy. {text.Summary}",
                    Fix = down is null ? $"{logs}. {text.Fix}" : $"Start {NodeNames.Of(down)}. {logs}",
                };
            }
            string fix = isFailingItsCheck && !TaskErrors.IsFailingOnFullDisk(service.Cause?.Status) ? logs : text.Fix;
            return text with
            {
                Summary = $"Its data lacks redundancy: {healthy} of {wanted} members are healthy. {text.Summary}",
                Fix = down is null ? fix : AdviceFor(down),
            };
        }
    }

    /// <summary>Replaces the advice to restore the volume of a member whose node is down, while others have current data.</summary>
    public static void CorrectAdvice(TaskExplanation explanation, SwarmTask task, WhySnapshot cluster)
    {
        if (!SkepLabels.Of(task).HasReplicatedVolumes)
        {
            return;
        }
        SwarmTask[] members = cluster.TasksOf(task.ServiceId);
        if (FindDownNode(members.Where(member => member.Slot == task.Slot), cluster) is not { } down
            || !members.Any(member => member.IsHealthy(cluster.NodeOf(member))))
        {
            return;
        }
        foreach (Reason reason in explanation.Reasons.Where(static r => r.Kind is Reason.Types.Kind.NoNode or Reason.Types.Kind.NodeDown))
        {
            reason.Mend = AdviceFor(down);
            foreach (FilterExplanation filter in reason.Filters)
            {
                filter.Mend = reason.Mend;
            }
        }
    }

    private static string AdviceFor(Node node)
    {
        string name = NodeNames.Of(node);
        string replacement = node.Role == NodeRole.Manager
            ? $"add another manager, and run swarmctl node demote {name}, and then"
            : "add another one, and run";
        return $"Start {name}. If the machine is lost, {replacement} swarmctl node rm --force {name}";
    }

    private static Node? FindDownNode(IEnumerable<SwarmTask> tasks, WhySnapshot cluster) => tasks
        .Where(static task => task.IsWanted()).Select(cluster.NodeOf).OfType<Node>()
        .FirstOrDefault(TaskFacts.IsUnreachable);
}
