using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Manager.Incidents;
using Skep.Manager.Loops;
using Skep.Manager.Problems;
using Skep.Store;

namespace Skep.Manager.Alerts;

/// <summary>The loops that record incidents and send their alerts, and their API.</summary>
internal sealed class AlertParts
{
    /// <param name="ofCluster">The problems of the leader.</param>
    /// <param name="ofManager">The problems that this manager reports by itself.</param>
    /// <param name="file">Where it keeps their incidents.</param>
    public AlertParts(
        ClusterStore store,
        Func<IEnumerable<Problem>> ofCluster,
        Func<IEnumerable<Problem>> ofManager,
        string file,
        AlertPoster poster,
        TimeProvider time,
        ILogger logger)
    {
        (IIncidentLog shared, IIncidentLog own) = (new StoredIncidents(store), new IncidentFile(file, logger));
        var sender = new AlertSender(store, shared, poster, time, logger);
        Service = new(store, [shared, own], sender, poster, time);
        LeaderLoops = [Recorder(shared, ofCluster), sender];
        Loops = [Recorder(own, ofManager), new AlertSender(store, own, poster, time, logger)];

        PeriodicLoop Recorder(IIncidentLog log, Func<IEnumerable<Problem>> find) =>
            new(IncidentRecorder.Interval, () => new IncidentRecorder(log, find, time, logger).StepAsync, time, logger);
    }

    public AlertsService Service { get; }

    public IReadOnlyList<ManagerLoop> LeaderLoops { get; }

    /// <summary>The loops that run on every manager.</summary>
    public IReadOnlyList<ManagerLoop> Loops { get; }
}
