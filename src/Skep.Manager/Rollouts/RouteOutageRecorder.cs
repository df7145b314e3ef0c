using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Rollouts;

/// <summary>Stores the outages that routers report. The states of services and revisions follow from the store alone.</summary>
/// <param name="unreachablePorts">By the service's ID.</param>
internal sealed partial class RouteOutageRecorder(
    ClusterStore store, Func<Dictionary<string, uint>> unreachablePorts, TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    // A new leader cannot tell that an outage is over until the routers have reconnected.
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(30);

    private readonly long _started = time.GetTimestamp();

    public async Task StepAsync(CancellationToken ct)
    {
        ulong version = store.Version;
        Dictionary<string, uint> ports = unreachablePorts();
        List<string> known = time.GetElapsedTime(_started) < ReportTime ? [] : store.Read(view => RouteOutages.Stored.Keys(view).ToList());
        foreach (string id in ports.Keys.Union(known))
        {
            (Service? service, StoredRouteOutage? stored, StoredRouteOutage? outage) = store.Read(
                view => (view.Get<Service>(id), RouteOutages.Stored.Find(view, id), OutageOf(view, id, ports.GetValueOrDefault(id))));

            // The ports say nothing about a spec that was deployed after they were read.
            if (Equals(stored, outage) || service?.Meta.Version.Index > version)
            {
                continue;
            }
            await store.UpdateAsync(tx => Write(tx, id, outage), ct);
            if (outage is not null && stored is null)
            {
                LogOutage(logger, service!.Spec.Annotations.Name, outage.Port);
            }
        }
    }

    private static StoredRouteOutage? OutageOf(IStoreView view, string id, uint port)
    {
        if (port == 0 || view.Get<Service>(id) is not { } service)
        {
            return null;
        }
        bool isRolledOut = view.TasksByService(id).All(t => !t.IsWanted() || ServiceRevisions.IsSameTask(t.Spec, service.Spec.Task));
        return new() { Port = port, Revision = isRolledOut ? ServiceRevisions.Stored.Find(view, id)?.Revisions[0].Number ?? 0 : 0 };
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

    [LoggerMessage(EventId = 1408, Level = LogLevel.Warning, Message = "Service {Service}: no task is reachable on the routed port {Port}")]
    private static partial void LogOutage(ILogger logger, string service, uint port);
}
