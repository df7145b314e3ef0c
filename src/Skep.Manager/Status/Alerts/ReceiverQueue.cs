using Skep.Linux;
using Skep.V1;

namespace Skep.Manager.Alerts;

/// <summary>Chooses the next message for one receiver. Pure, and not thread-safe except for <see cref="Error"/>.</summary>
internal sealed class ReceiverQueue(StoredReceiver receiver)
{
    /// <summary>The messages of an incident are dropped this long after its end.</summary>
    public static readonly TimeSpan RetryPeriod = TimeSpan.FromDays(1);

    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMinutes(1);

    // Alertmanager keeps alerts only in memory, and expects them to be repeated.
    private static readonly TimeSpan Refresh = TimeSpan.FromMinutes(1);

    // By the incident's ID.
    private Dictionary<string, DateTimeOffset> _triedAt = [];
    private DateTimeOffset _failedAt;
    private int _failures;

    /// <summary>Why the last attempt failed; null if it succeeded.</summary>
    public string? Error { get; private set; }

    /// <summary>Whether a receiver lacks a message of an incident.</summary>
    public static bool IsPending(StoredReceiver receiver, StoredIncident stored, DateTimeOffset now) => stored.Incident.EndedAt is { } end
        ? !stored.EndDelivered.Contains(receiver.Id) && end > receiver.Receiver.CreatedAt && now - end.ToDateTimeOffset() < RetryPeriod
        : !stored.StartDelivered.Contains(receiver.Id);

    /// <summary>The message that was tried longest ago, so that a rejected one blocks no other. A start precedes its end.</summary>
    public (Incident Incident, bool IsEnd)? Next(IReadOnlyList<StoredIncident> incidents, DateTimeOffset now)
    {
        if (_failures > 0 && (now - _failedAt).Duration() < Backoff.After(_failures, FirstDelay, MaxDelay))
        {
            return null;
        }
        _triedAt = _triedAt.IntersectBy(incidents.Select(static s => s.Incident.Id), static tried => tried.Key).ToDictionary();
        StoredIncident? next = incidents.Where(s => IsPending(receiver, s, now) || IsStale(s.Incident, now))
            .MinBy(s => (_triedAt.GetValueOrDefault(s.Incident.Id), s.Incident.StartedAt));
        return next is null ? null : (next.Incident, next.Incident.EndedAt is not null && next.StartDelivered.Contains(receiver.Id));
    }

    public void Note(Incident incident, string? error, DateTimeOffset now)
    {
        // After a late start, the end keeps its place ahead of newer incidents.
        _triedAt[incident.Id] = error is null && incident.EndedAt is not null ? default : now;
        (Error, _failedAt, _failures) = (error, now, error is null ? 0 : _failures + 1);
    }

    private bool IsStale(Incident incident, DateTimeOffset now) => receiver.Receiver.Type == AlertReceiver.Types.Type.Alertmanager
        && incident.EndedAt is null && (now - _triedAt.GetValueOrDefault(incident.Id)).Duration() >= Refresh;
}
