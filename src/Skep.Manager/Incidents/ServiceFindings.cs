using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.V1;
using RowState = Skep.V1.ServiceRow.Types.State;

namespace Skep.Manager.Incidents;

/// <summary>The problems of services that deserve an alert.</summary>
internal static class ServiceFindings
{
    // Longer than a single restart, and than the pull of a large image.
    private static readonly TimeSpan FailingDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan StartingDelay = TimeSpan.FromMinutes(15);

    // An automatic rollback may be over between two looks.
    private static readonly TimeSpan RollbackNotice = TimeSpan.FromSeconds(30);

    public static IEnumerable<Finding> Of(IEnumerable<ServiceDigest> services, WhySnapshot cluster) =>
        services.Select(service => OfRollback(service.Service, cluster) ?? Of(service, cluster)).OfType<Finding>();

    private static Finding? Of(ServiceDigest service, WhySnapshot cluster)
    {
        if (service.State == RowState.Updating && service.Service.AwaitsPromotion()
            && service.Count.RunningTasks > service.Count.DesiredTasks)
        {
            return null;
        }
        TimeSpan? delay = service.State switch
        {
            RowState.Paused or RowState.Unstable => TimeSpan.Zero,
            RowState.Failing => service.Schedule is null ? FailingDelay : TimeSpan.Zero,

            // The incident of the node that is down names this service.
            _ when service.Count.LostTasks > 0 && cluster.TasksOf(service.Service.Id).Any(t => t.IsWanted() && cluster.IsLost(t)) => null,
            RowState.Waiting => FailingDelay,
            RowState.Starting when !service.Service.Spec.IsJob() => StartingDelay,
            RowState.Updating when cluster.TasksOf(service.Service.Id)
                .Any(t => t.IsWanted() && t.Observed() < TaskState.Running && cluster.Now - t.CreatedAt() > StartingDelay) => TimeSpan.Zero,
            _ => null,
        };

        // A scheduled job has recovered only when a run has succeeded.
        return service.HasConverged && service is not { Schedule: not null, State: RowState.Running }
            ? null
            : new(Finding.Service, service.Service.Id, delay, () => Describe(service, cluster));
    }

    private static Finding? OfRollback(Service service, WhySnapshot cluster) =>
        service.PreviousSpec is not null && service.Meta.UpdatedAt?.ToDateTimeOffset() > cluster.Now - RollbackNotice
        && cluster.RevisionsOf(service).RolledBackSince(cluster.Now - RollbackNotice) is { } failed
            ? new(Finding.Service, service.Id, TimeSpan.Zero, () => Text(
                service,
                $"Revision {failed.Number} was rolled back: {failed.Message.Split("rolled back: ")[^1]}",
                "Correct the change, and deploy it again."))
            : null;

    private static Incident Describe(ServiceDigest service, WhySnapshot cluster)
    {
        Reason? reason = new ServiceExplainer(cluster).ReasonFor(service);
        string fix = FixFinder.ToLastHealthy(service.Service, cluster) is { } back ? $"{back.Title}: {back.Command}"
            : reason is { Mend.Length: > 0 } ? reason.Mend
            : $"See swarmctl service why {service.Name}";
        return Text(service.Service, Headline.Of(service, reason, cluster), fix);
    }

    private static Incident Text(Service service, string summary, string fix) =>
        Finding.Text(service.Spec.Annotations.Name, summary, fix, $"services/{service.Id}");
}
