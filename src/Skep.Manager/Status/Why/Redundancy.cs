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
        SwarmTask[] members = cluster.TasksOf(service.Service.Id);
        if (wanted == 1)
        {
            ProblemSeverity ofOnlyMember = FindFailingCheck(members, cluster) is null ? cause.Severity : ProblemSeverity.Critical;
            return cause with { Severity = ofOnlyMember, Describe = () => WithPresentCause(cause.Describe(), service, cluster) };
        }
        ProblemSeverity severity = Problem.CriticalIf(healthy < 2 || cause.Severity == ProblemSeverity.Critical);
        return cause with { Severity = severity, AlertAfter = cause.AlertAfter ?? Delay, Describe = Describe };

        ProblemText Describe()
        {
            ProblemText text = WithPresentCause(cause.Describe(), service, cluster);
            Node? down = FindDownNode(members, cluster);
            if (healthy == 0)
            {
                string[] steps = [down is null ? text.Fix.TrimEnd('.') : AdviseStart(down), AdviseLogs(service)];

                // A member's check fails while it still has some space, and it serves until that is gone.
                SwarmTask[] onFullDisks = Array.FindAll(members, static task => TaskErrors.HasFullVolume(task.Status));
                bool mayServe = FindFailingCheck(onFullDisks, cluster) is not null;
                return text with
                {
                    Summary = $"It {(mayServe ? "may be" : "is")} down: none of its {wanted} members is healthy. {text.Summary}",
                    Fix = string.Join(". ", steps.Distinct()),
                };
            }
            string effect = healthy == 1 && wanted >= 3 ? " It may not take writes." : "";
            return text with
            {
                Summary = $"Its data lacks redundancy: {healthy} of {wanted} members are healthy.{effect} {text.Summary}",
                Fix = down is null ? text.Fix : AdviceFor(down, cluster),
            };
        }
    }

    /// <summary>Corrects the advice to restore the volume of a member whose node is down or removed, while others have data.</summary>
    public static void CorrectAdvice(TaskExplanation explanation, SwarmTask task, WhySnapshot cluster)
    {
        if (!SkepLabels.Of(task).HasReplicatedVolumes)
        {
            return;
        }
        SwarmTask[] members = cluster.TasksOf(task.ServiceId);
        Node? down = FindDownNode(members.Where(member => member.Slot == task.Slot), cluster);
        string? advice = down is null ? AdviceAfterRemoval(task, cluster) : AdviceFor(down, cluster);
        SwarmTask[] others = Array.FindAll(members, member => member.Slot != task.Slot && member.IsWanted() && HasLiveNode(member));
        if (advice is null || others.Length == 0)
        {
            return;
        }

        // A node that has not registered since a restore may have lost its member long ago.
        bool hasHealthy = others.Any(member => member.IsHealthy(cluster.NodeOf(member))
            && cluster.NodeOf(member)?.Status?.State == NodeStatus.Types.State.Ready);
        string beforeRestore = "Another member may have later writes than any backup, so first see what it waits for: "
            + $"swarmctl service logs {TaskExplainer.NameOf(task)}.";
        foreach (Reason reason in explanation.Reasons.Where(static r => r.Kind is Reason.Types.Kind.NoNode or Reason.Types.Kind.NodeDown))
        {
            reason.Mend = hasHealthy ? advice : $"{beforeRestore} {reason.Mend}";
            foreach (FilterExplanation filter in reason.Filters)
            {
                filter.Mend = reason.Mend;
            }
        }

        bool HasLiveNode(SwarmTask member) => member.NodeId.Length > 0 && !TaskFacts.IsUnreachable(cluster.NodeOf(member));
    }

    // The service's own text may be about earlier crashes of another member.
    private static ProblemText WithPresentCause(ProblemText text, ServiceDigest service, WhySnapshot cluster)
    {
        SwarmTask[] members = cluster.TasksOf(service.Service.Id);
        if (UserText.List(FindFullDisks(members, cluster)) is { Length: > 0 } nodes)
        {
            return text with { Summary = $"The disk is full on {nodes}", Fix = $"Free disk space on {nodes}" };
        }
        return FindFailingCheck(members, cluster) is { } failing && service.State != ServiceRow.Types.State.Paused
            ? text with { Summary = Headline.Impaired(service, failing, cluster), Fix = AdviseLogs(service) }
            : text;
    }

    // A member that is starting may have reported nothing yet, and then its predecessor counts.
    private static IEnumerable<string> FindFullDisks(SwarmTask[] members, WhySnapshot cluster) =>
        from slot in members.GroupBy(static task => task.Slot)
        let last = slot.Where(static task => task.Observed() >= TaskState.Running || TaskErrors.HasFullVolume(task.Status))
            .MaxBy(static task => task.CreatedAt())
        where slot.Any(static task => task.IsWanted()) && TaskErrors.HasFullVolume(last?.Status)
        let node = cluster.NodeOf(last!)
        where !TaskFacts.IsUnreachable(node)
        orderby NodeNames.Of(node!)
        select NodeNames.Of(node!);

    private static SwarmTask? FindFailingCheck(SwarmTask[] members, WhySnapshot cluster) => members.FirstOrDefault(
        task => task.IsWanted() && TaskErrors.IsFailingItsCheck(task.Status) && !TaskFacts.IsUnreachable(cluster.NodeOf(task)));

    private static string AdviseLogs(ServiceDigest service) =>
        $"The members' logs say what they wait for: swarmctl service logs {service.Name}";

    private static string AdviseStart(Node node) =>
        TaskFacts.IsUnreachable(node) ? $"Start {NodeNames.Of(node)}" : $"Wait for the reboot of {NodeNames.Of(node)}, or start it";

    private static string AdviceFor(Node node, WhySnapshot cluster)
    {
        string name = NodeNames.Of(node);

        // A replacement often has the same name.
        string target = cluster.IsSharedNodeName(name) ? node.Id : name;
        string replacement = node.Role == NodeRole.Manager
            ? $"add another manager, and run swarmctl node demote {target}, and then"
            : "add another one, and run";
        return $"{AdviseStart(node)}. If the machine is lost, {replacement} swarmctl node rm --force {target}";
    }

    // Null unless the member's volume is still pinned to a node that was removed.
    private static string? AdviceAfterRemoval(SwarmTask member, WhySnapshot cluster)
    {
        const string Replaced = "No backup is needed: the member starts empty on another node, and copies a healthy one";
        if (cluster.VolumesOf(member).Held.FirstOrDefault(held => cluster.FindNode(held.NodeId) is null) is not { } lost)
        {
            return null;
        }
        return cluster.HoldOn(lost.Volume) is { OperationId.Length: > 0 } hold
            ? $"{Replaced}, after the {hold.Description}. To end that now: swarmctl volume cancel {lost.Volume}"
            : $"{Replaced}. If it does not within a minute: swarmctl volume release {lost.Volume}";
    }

    private static Node? FindDownNode(IEnumerable<SwarmTask> tasks, WhySnapshot cluster) => tasks
        .Where(static task => task.IsWanted()).Select(task => cluster.NodeOf(task) ?? NodeOfVolumes(task, cluster)).OfType<Node>()
        .FirstOrDefault(static node => TaskFacts.IsUnreachable(node) || NodeTraits.IsShuttingDown(node.Description));

    // In an update, the task that had the node may have been stopped already.
    private static Node? NodeOfVolumes(SwarmTask task, WhySnapshot cluster) =>
        cluster.VolumesOf(task).Held is [var held, ..] ? cluster.Nodes.FirstOrDefault(node => node.Id == held.NodeId) : null;
}
