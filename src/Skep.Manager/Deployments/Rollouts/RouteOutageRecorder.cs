using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Routing.Routers;
using Skep.Manager.VolumeOperations;
using Skep.Specs;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Rollouts;

/// <summary>Stores the outages that routers report. The states of services and revisions follow from the store alone.</summary>
/// <param name="unreachablePorts">By the service's ID.</param>
/// <param name="trafficOf">The same.</param>
internal sealed partial class RouteOutageRecorder(
    ClusterStore store, Func<Dictionary<string, uint>> unreachablePorts, Func<string, ServiceTraffic> trafficOf, TimeProvider time,
    ILogger logger)
{
    private const int PercentStep = 10;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    // A new leader cannot tell that an outage is over until the routers have reconnected.
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(30);

    // After this time with a task, less than half of a minute's requests are from before it.
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(45);

    private readonly long _started = time.GetTimestamp();
    private Dictionary<string, ErrorWatch> _watches = [];
    private List<string> _reported = [];

    public async Task StepAsync(CancellationToken ct)
    {
        ulong version = store.Version;
        Dictionary<string, uint> ports = unreachablePorts();
        Dictionary<string, uint> errors = ObserveErrors();
        List<string> known = time.GetElapsedTime(_started) < ReportTime ? [] : store.Read(view => RouteOutages.Stored.Keys(view).ToList());

        // A router that has reported an outage to this leader is connected, so the end of its reports counts at once.
        (List<string> reportedBefore, _reported) = (_reported, [.. ports.Keys]);
        foreach (string id in ports.Keys.Union(errors.Keys).Union(known).Union(reportedBefore))
        {
            (Service? service, StoredRouteOutage? stored, StoredRouteOutage? outage) = store.Read(view => (
                view.Get<Service>(id),
                RouteOutages.Stored.Find(view, id),
                OutageOf(view, id, ports.GetValueOrDefault(id), errors.GetValueOrDefault(id))));

            // The reports say nothing about a spec that was deployed after they were read.
            if (IsSame(stored, outage) || service?.Meta.Version.Index > version)
            {
                continue;
            }
            await store.UpdateAsync(tx => Write(tx, id, outage), ct);
            if (outage is not null && stored is null)
            {
                string name = service!.Spec.Annotations.Name, summary = RouteOutages.Explain(outage, name).Summary;
                LogOutage(logger, name, summary);
            }
        }
    }

    // The percentage changes with each report, and a small change is not worth a commit.
    private static bool IsSame(StoredRouteOutage? stored, StoredRouteOutage? outage)
    {
        if (stored is null || outage is null)
        {
            return stored == outage;
        }
        return (stored.Port, stored.Revision) == (outage.Port, outage.Revision)
            && Math.Abs((int)stored.ErrorPercent - (int)outage.ErrorPercent) < PercentStep;
    }

    private static ulong RevisionOf(IStoreView view, string id) => ServiceRevisions.Stored.Find(view, id)?.Revisions[0].Number ?? 0;

    // A node that is down reports no end of its tasks.
    private static bool IsRunning(IStoreView view, SwarmTask task) =>
        task.Observed() == TaskState.Running && !TaskFacts.IsUnreachable(view.Get<Node>(task.NodeId));

    private Dictionary<string, uint> ObserveErrors()
    {
        List<string> routed =
            [.. store.CaptureLists().List<Service>().Where(static s => ServiceRoutes.MayHave(s.Spec)).Select(static s => s.Id)];
        _watches = routed.ToDictionary(static id => id, id => _watches.GetValueOrDefault(id) ?? new());
        Dictionary<string, uint> errors = [];
        foreach ((string id, ErrorWatch watch) in _watches)
        {
            if (ErrorPercentOf(id, watch) is { } percent)
            {
                errors[id] = percent;
            }
        }
        return errors;
    }

    private uint? ErrorPercentOf(string id, ErrorWatch watch)
    {
        ServiceTraffic traffic = trafficOf(id);
        StoredRouteOutage? recorded = store.Read(view => RouteOutages.Stored.Find(view, id)) is { ErrorPercent: > 0 } found ? found : null;
        if (traffic.Requests == 0 && recorded is null)
        {
            return null;
        }
        Revision? current = store.Read(view => ServiceRevisions.Stored.Find(view, id))?.Revisions[0];
        if (traffic.Requests > 0)
        {
            return watch.Observe(traffic, current?.Number ?? 0, recorded is not null, time.GetUtcNow());
        }

        // A service does not recover by losing its clients or its routers. A new revision may have repaired it.
        bool isSameRevision = recorded!.Revision == current?.Number;
        return isSameRevision || !traffic.IsComplete ? recorded.ErrorPercent : null;
    }

    private StoredRouteOutage? OutageOf(IStoreView view, string id, uint port, uint errorPercent)
    {
        if (port + errorPercent == 0 || view.Get<Service>(id) is not { } service)
        {
            return null;
        }
        List<SwarmTask> wanted = [.. view.TasksByService(id).Where(static task => task.IsWanted())];
        bool isRolledOut = wanted.TrueForAll(task => ServiceRevisions.IsSameTask(task.Spec, service.Spec.Task));
        if (port > 0)
        {
            return new() { Port = port, Revision = isRolledOut ? RevisionOf(view, id) : 0 };
        }

        // Without a running task, and for a while after that, the errors are the router's.
        List<SwarmTask> running = wanted.FindAll(task => IsRunning(view, task));
        StoredRouteOutage? stored = RouteOutages.Stored.Find(view, id);
        if (stored is { ErrorPercent: > 0 } && running.Count == 0)
        {
            // Nor does it recover while its tasks are replaced.
            return wanted.Count > 0 ? stored : null;
        }
        TimeSpan minAge = stored is null ? RecoveryTime : TimeSpan.Zero;
        if (!running.Exists(task => time.GetUtcNow() - task.ReportedAt() >= minAge))
        {
            return null;
        }

        // Until then, the traffic still has the errors of earlier tasks, and of the time without any.
        bool areOwnErrors = isRolledOut && running.TrueForAll(HasRunThroughout) && !HadOutageInStack(view, service);
        ulong revision = RevisionOf(view, id);
        bool isMarked = stored?.Revision == revision;
        return new() { ErrorPercent = errorPercent, Revision = areOwnErrors || isMarked ? revision : 0 };
    }

    private bool HasRunThroughout(SwarmTask task) => time.GetUtcNow() - task.ReportedAt() >= CanaryVerdict.TrafficMemory;

    // A proxy also responds with errors while a backup or a move stops the services behind it.
    private bool HadOutageInStack(IStoreView view, Service service)
    {
        if (StackLabels.StackOf(service.Spec.Annotations) is not { } stack)
        {
            return false;
        }
        return StackData.ServicesByStack(view)[stack].Where(static member => !member.Spec.IsJob()).Any(HadOutage);

        bool HadOutage(Service member)
        {
            List<SwarmTask> wanted = [.. view.TasksByService(member.Id).Where(static task => task.IsWanted())];
            return wanted.Count > 0 && !wanted.Exists(task => IsRunning(view, task) && HasRunThroughout(task));
        }
    }

    private void Write(WriteTransaction tx, string id, StoredRouteOutage? outage)
    {
        if (outage is null)
        {
            RouteOutages.Stored.Remove(tx, id);
        }
        else
        {
            RouteOutages.Stored.Put(tx, id, outage);
        }
        if (tx.Get<Service>(id) is { } service)
        {
            ServiceRevisions.Stored.Put(tx, id, ServiceRevisions.CatchUp(tx, service, time.GetUtcNow()));
        }
    }

    [LoggerMessage(EventId = 1408, Level = LogLevel.Warning, Message = "Service {Service}: {Problem}")]
    private static partial void LogOutage(ILogger logger, string service, string problem);
}
