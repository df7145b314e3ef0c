using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Incidents;

/// <summary>Writes the decisions of an <see cref="IncidentTracker"/> to a log of incidents.</summary>
internal sealed partial class IncidentRecorder(IIncidentLog log, Func<IEnumerable<Finding>> find, TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly IncidentTracker _tracker = new(time.GetUtcNow(), Ids.New);

    public async Task StepAsync(CancellationToken ct)
    {
        IReadOnlyList<StoredIncident> stored = log.All();
        foreach (StoredIncident changed in _tracker.Step(stored, find(), time.GetUtcNow()))
        {
            // A delivery may have been recorded meanwhile.
            Incident incident = changed.Incident;
            await log.ChangeAsync(incident.Id, present => new(present ?? changed) { Incident = incident }, ct);
            if (incident.EndedAt is null)
            {
                LogOpened(logger, incident.Id, incident.Kind, incident.Subject, incident.Summary);
            }
            else
            {
                LogEnded(logger, incident.Id, incident.Kind, incident.Subject);
            }
        }
        foreach (StoredIncident expired in IncidentTracker.Expired(stored))
        {
            await log.ChangeAsync(expired.Incident.Id, static _ => null, ct);
        }
    }

    [LoggerMessage(EventId = 1404, Level = LogLevel.Warning, Message = "Incident {Id} has begun, {Kind} {Subject}: {Summary}")]
    private static partial void LogOpened(ILogger logger, string id, string kind, string subject, string summary);

    [LoggerMessage(EventId = 1405, Level = LogLevel.Information, Message = "Incident {Id} has ended, {Kind} {Subject}")]
    private static partial void LogEnded(ILogger logger, string id, string kind, string subject);
}
