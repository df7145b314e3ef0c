using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Problems;
using Skep.V1;

namespace Skep.Manager.Incidents;

/// <summary>Writes the decisions of an <see cref="IncidentTracker"/> to a log of incidents.</summary>
internal sealed partial class IncidentRecorder(IIncidentLog log, Func<IEnumerable<Problem>> find, TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly IncidentTracker _tracker = new(time.GetUtcNow(), Ids.New);

    public async Task StepAsync(CancellationToken ct)
    {
        IReadOnlyList<StoredIncident> stored = log.All();
        foreach (StoredIncident changed in _tracker.Step(stored, find(), time.GetUtcNow()))
        {
            await log.ChangeAsync(changed.Incident.Id, present => Merge(present, changed), ct);
            Log(stored.FirstOrDefault(s => s.Incident.Id == changed.Incident.Id)?.Incident, changed.Incident);
        }
        foreach (StoredIncident expired in IncidentTracker.Expired(stored))
        {
            await log.ChangeAsync(expired.Incident.Id, static _ => null, ct);
        }
    }

    // A delivery may have been recorded meanwhile. Receivers must hear again of an incident that has got worse.
    private static StoredIncident Merge(StoredIncident? present, StoredIncident changed)
    {
        var merged = new StoredIncident(present ?? changed) { Incident = changed.Incident };
        if (changed.Incident.Escalations > present?.Incident.Escalations)
        {
            merged.StartDelivered.Clear();
        }
        return merged;
    }

    private void Log(Incident? before, Incident incident)
    {
        if (before is null)
        {
            LogOpened(logger, incident.Id, incident.Kind, incident.Subject, incident.Summary);
        }
        else if (incident.EndedAt is not null)
        {
            LogEnded(logger, incident.Id, incident.Kind, incident.Subject);
        }
        else if (incident.Escalations > before.Escalations)
        {
            LogEscalated(logger, incident.Id, incident.Kind, incident.Subject, incident.Summary);
        }
    }

    [LoggerMessage(EventId = 1404, Level = LogLevel.Warning, Message = "Incident {Id} has begun, {Kind} {Subject}: {Summary}")]
    private static partial void LogOpened(ILogger logger, string id, string kind, string subject, string summary);

    [LoggerMessage(EventId = 1409, Level = LogLevel.Error, Message = "Incident {Id} has become critical, {Kind} {Subject}: {Summary}")]
    private static partial void LogEscalated(ILogger logger, string id, string kind, string subject, string summary);

    [LoggerMessage(EventId = 1405, Level = LogLevel.Information, Message = "Incident {Id} has ended, {Kind} {Subject}")]
    private static partial void LogEnded(ILogger logger, string id, string kind, string subject);
}
