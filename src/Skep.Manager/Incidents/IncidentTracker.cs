using System.Text;
using Google.Protobuf.WellKnownTypes;
using Skep.V1;

namespace Skep.Manager.Incidents;

/// <summary>Opens an incident when a finding has lasted, and ends it when the finding has stayed away. Pure.</summary>
/// <param name="startedAt">When this manager began to observe.</param>
internal sealed class IncidentTracker(DateTimeOffset startedAt, Func<string> newId)
{
    /// <summary>Further findings of a kind in the same burst share one incident.</summary>
    public const int MaxPerBurst = 20;

    /// <summary>How many ended incidents are kept.</summary>
    public const int MaxEnded = 500;

    private const string Overflow = "*";
    private const int MaxTextChars = 600;
    private const int MaxOpenPerKind = 200;

    private static readonly TimeSpan BurstWindow = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RepeatWindow = TimeSpan.FromHours(1);

    // Only the leader's memory has heartbeats and reports, so a new leader cannot tell yet that a problem is over.
    private static readonly TimeSpan ReportTime = TimeSpan.FromMinutes(1);

    // By the number of repeats, so that a flapping subject ends up in one long incident.
    private static readonly TimeSpan[] QuietTimes =
        [TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(2), TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(30)];

    private Dictionary<(string Kind, string SubjectId), DateTimeOffset> _foundSince = [];
    private Dictionary<string, DateTimeOffset> _quietSince = [];

    /// <summary>The incidents that open or end now.</summary>
    public List<StoredIncident> Step(IReadOnlyList<StoredIncident> stored, IEnumerable<Finding> findings, DateTimeOffset now)
    {
        List<StoredIncident> open = [.. stored.Where(static s => s.Incident.EndedAt is null)];
        HashSet<(string, string)> known = [.. open.Select(KeyOf)];
        var found = findings.DistinctBy(static f => (f.Kind, f.SubjectId)).ToDictionary(static f => (f.Kind, f.SubjectId));
        _foundSince = found.Where(static f => f.Value.Delay is not null)
            .ToDictionary(static f => f.Key, f => _foundSince.GetValueOrDefault(f.Key, now));
        List<StoredIncident> changes = [];
        foreach (IGrouping<string, Finding> kind in found.Where(f => !known.Contains(f.Key)).ToLookup(f => f.Key.Kind, f => f.Value))
        {
            List<Incident> ofKind = [.. open.Select(static s => s.Incident).Where(i => i.Kind == kind.Key)];
            DateTimeOffset? burstEnd = ofKind.Find(static i => i.SubjectId == Overflow)?.StartedAt.ToDateTimeOffset() + BurstWindow;
            bool IsOfBurst(Finding f) => burstEnd is not null && (Since(f) < burstEnd || Since(f) < startedAt + ReportTime);

            List<Finding> due = [.. kind.Where(f => now - Since(f) >= f.Delay && !IsOfBurst(f))];
            int recent = ofKind.Count(i => now - i.StartedAt.ToDateTimeOffset() < BurstWindow);
            int free = Math.Max(0, Math.Min(MaxPerBurst - recent, MaxOpenPerKind - ofKind.Count));
            changes.AddRange(due.Take(free).Select(finding => Open(finding, stored, now)));
            if (due.Count > free || kind.Any(IsOfBurst))
            {
                Finding rest = found[(kind.Key, Overflow)] = new(kind.Key, Overflow, null, () => Finding.Text(
                    "(several)", $"More than {MaxPerBurst} incidents of this kind have begun", "See swarmctl cluster status", ""));
                changes.AddRange(burstEnd is null ? [Open(rest, stored, now)] : []);
            }
        }
        List<StoredIncident> quiet = open.FindAll(s => !found.ContainsKey(KeyOf(s))
            && (KeyOf(s) is not ((Finding.Disk or Finding.Streams, _) or (_, ClusterFindings.Silence)) || now - startedAt >= ReportTime));
        _quietSince = quiet.ToDictionary(static s => s.Incident.Id, s => _quietSince.GetValueOrDefault(s.Incident.Id, now));
        changes.AddRange(quiet.Where(s => now - _quietSince[s.Incident.Id] >= QuietTimes[Math.Min(s.Repeats, QuietTimes.Length - 1)])
            .Select(s => new StoredIncident(s) { Incident = { EndedAt = now.ToTimestamp() } }));
        return changes;

        DateTimeOffset Since(Finding finding) => _foundSince.GetValueOrDefault((finding.Kind, finding.SubjectId), now);
    }

    /// <summary>The ended incidents that are no longer kept.</summary>
    public static IEnumerable<StoredIncident> Expired(IEnumerable<StoredIncident> stored) =>
        stored.Where(static s => s.Incident.EndedAt is not null).OrderByDescending(static s => s.Incident.EndedAt).Skip(MaxEnded);

    private static (string, string) KeyOf(StoredIncident stored) => (stored.Incident.Kind, stored.Incident.SubjectId);

    // Nodes and users supply parts of these texts.
    private static string Plain(string text) =>
        string.Concat(text.EnumerateRunes().Take(MaxTextChars).Select(static r => Rune.IsControl(r) ? " " : r.ToString()));

    private StoredIncident Open(Finding finding, IReadOnlyList<StoredIncident> stored, DateTimeOffset now)
    {
        Incident incident = finding.Describe();
        (incident.Id, incident.Kind, incident.SubjectId) = (newId(), finding.Kind, finding.SubjectId);
        incident.StartedAt = now.ToTimestamp();
        (incident.Subject, incident.Summary, incident.Fix) = (Plain(incident.Subject), Plain(incident.Summary), Plain(incident.Fix));
        StoredIncident? last = stored.Where(s => KeyOf(s) == (finding.Kind, finding.SubjectId)).MaxBy(static s => s.Incident.EndedAt);
        bool repeats = now - last?.Incident.EndedAt.ToDateTimeOffset() < RepeatWindow;
        return new() { Incident = incident, Repeats = repeats ? last!.Repeats + 1 : 0 };
    }
}
