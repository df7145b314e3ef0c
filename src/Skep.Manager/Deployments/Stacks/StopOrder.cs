using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.V1;
using Condition = Skep.V1.StackDependency.Types.Condition;

namespace Skep.Manager.Stacks;

/// <summary>Decides which services of a stack may stop or start, by the dependencies of its latest deployment. Pure.</summary>
/// <param name="deployment">Null for a stack that has no order.</param>
internal sealed class StopOrder(IReadOnlyList<Service> services, StoredDeployment? deployment, WhySnapshot cluster)
{
    private List<Edge> Edges => field ??= FindEdges();

    /// <summary>The services whose label advances now, each with its next value.</summary>
    public IEnumerable<(Service Service, string? Phase)> Next() => services
        .Where(service => service.Spec.StopPhase() is StoppedServices.Stopping or StoppedServices.Starting && WaitOf(service) is null)
        .Select(static service => (service, service.Spec.StopPhase() == StoppedServices.Stopping ? StoppedServices.Stopped : null));

    /// <summary>The services that have yet to stop or to be started.</summary>
    public IEnumerable<DeploymentStep> Describe()
    {
        foreach (Service service in services.Where(static s => s.Spec.StopPhase() is not null).OrderBy(NameOf, StringComparer.Ordinal))
        {
            if (service.Spec.StopPhase() != StoppedServices.Stopped)
            {
                yield return new() { Service = NameOf(service), Message = WaitOf(service) ?? "" };
            }
            else if (cluster.TasksOf(service.Id).FirstOrDefault(MayRun) is { } task)
            {
                string state = HasRunningTask(service) ? "its tasks are stopping" : $"{ObjectNames.ServiceAndSlot(task)} may still run, "
                    + "because its node is down; it stops when the node returns";
                yield return new()
                {
                    Service = NameOf(service),
                    State = HasRunningTask(service) ? DeploymentStep.Types.State.Applied : DeploymentStep.Types.State.Skipped,
                    Message = state,
                };
            }
        }
        bool isStopped = services.Any(static service => service.Spec.StopPhase() == StoppedServices.Stopped);
        foreach (Service job in services.Where(service => isStopped && !service.Spec.CanBeStopped() && HasRunningTask(service)))
        {
            yield return new() { Service = NameOf(job), Message = "a job is not stopped, and this one still runs" };
        }
    }

    private static string NameOf(Service service) => service.Spec.Annotations.Name;

    private static bool MayRun(SwarmTask task) => task.Observed() >= TaskState.Assigned && !task.HasEnded();

    private bool HasRunningTask(Service service) => cluster.TasksOf(service.Id).Any(task => MayRun(task) && !cluster.IsLost(task));

    private string? WaitOf(Service service)
    {
        if (service.Spec.StopPhase() == StoppedServices.Stopping)
        {
            Service? user = Edges.Find(edge => edge.To.Id == service.Id && IsInUseBy(edge.From))?.From;
            return user is null ? null : $"waits for {NameOf(user)} to {(user.Spec.CanBeStopped() ? "stop" : "end")}";
        }
        return Edges.Where(edge => edge.From.Id == service.Id).Select(WhyUnmet).OfType<string>().FirstOrDefault();
    }

    // A service that is not being stopped, such as another team's, holds nothing up. A migration that runs does.
    private bool IsInUseBy(Service user) => user.Spec.StopPhase() == StoppedServices.Stopping
        || ((user.Spec.IsStopped() || !user.Spec.CanBeStopped()) && HasRunningTask(user));

    private string? WhyUnmet(Edge edge)
    {
        if (!edge.To.Spec.CanBeStopped())
        {
            return null;
        }
        if (edge.To.Spec.IsStopped())
        {
            return $"waits for {NameOf(edge.To)} to start";
        }
        var progress = StepProgress.Of(edge.To, cluster.Now, cluster);
        bool isMet = progress.Meets(edge.Condition) || ServesDuringUpdate(edge.To) || (edge.IsOptional && progress.Failure is not null);
        return isMet ? null
            : $"waits for {NameOf(edge.To)} to {(edge.Condition == Condition.Started ? "start" : "be healthy")}: {progress.Text}";
    }

    // An update that is paused, or awaits a promotion, does not end by itself.
    private bool ServesDuringUpdate(Service service) => (service.HasUnfinishedUpdate() || service.IsPausedByFailure())
        && cluster.HealthOf(service).View is { Wanted: > 0 } view
        && (ulong)cluster.TasksOf(service.Id).Count(t => t.Observed() == TaskState.Running && !cluster.IsLost(t)) >= view.Wanted;

    // Jobs do not run again, so a service that waited for one inherits what that waited for. Steps follow their dependencies.
    private List<Edge> FindEdges()
    {
        var byName = services.ToDictionary(NameOf, StringComparer.OrdinalIgnoreCase);
        IList<StoredStep> steps = deployment?.Steps ?? [];
        List<List<StoredDependency>> dependencies = [];
        foreach (StoredStep step in steps)
        {
            IEnumerable<StoredDependency> inherited = step.DependsOn
                .Where(d => d.Step < dependencies.Count && ServiceAt(d.Step)?.Spec.CanBeStopped() != true)
                .SelectMany(d => dependencies[(int)d.Step]);
            dependencies.Add([.. step.DependsOn.Concat(inherited).Distinct()]);
        }
        return
        [
            .. from step in dependencies.Index()
               from dependency in step.Item
               let user = ServiceAt((uint)step.Index)
               let used = ServiceAt(dependency.Step)
               where user is not null && used is not null
               select new Edge(user, used, dependency.Condition, dependency.Optional),
        ];

        Service? ServiceAt(uint step) => steps[(int)step] is { Takeover: null } found ? byName.GetValueOrDefault(found.Service) : null;
    }

    private sealed record Edge(Service From, Service To, Condition Condition, bool IsOptional);
}
