using System.Text;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.Problems;
using Skep.V1;

namespace Skep.Manager.Incidents;

/// <summary>Opens an incident when a problem has lasted, and ends it when the problem has stayed away. Pure.</summary>
/// <param name="startedAt">When this manager began to observe.</param>
internal sealed class IncidentTracker(DateTimeOffset startedAt, Func<string> newId)
{
    /// <summary>Further problems of a kind in the same burst share one incident.</summary>
    public const int MaxPerBurst = 20;

    /// <summary>How many ended incidents are kept.</summary>
    public const int MaxEnded = 500;

    private const string Overflow = "*";
    private const int MaxTextChars = 600;
    private const int MaxOpenPerKind = 200;

    private static readonly TimeSpan BurstWindow = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RepeatWindow = TimeSpan.FromHours(1);
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(1);

    // Longer than a single restart.
    private static readonly TimeSpan WorseTime = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan BetterTime = TimeSpan.FromMinutes(10);

    // Only the leader's memory has heartbeats and reports, so a new leader cannot tell yet that a problem is over.
    private static readonly TimeSpan ReportTime = TimeSpan.FromMinutes(1);

    // By the number of repeats, so that a flapping subject ends up in one long incident.
    private static readonly TimeSpan[] QuietTimes =
        [TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(2), TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(30)];

    private Dictionary<(string Kind, string SubjectId), DateTimeOffset> _foundSince = [];
    private Dictionary<string, DateTimeOffset> _quietSince = [];
    private Dictionary<string, DateTimeOffset> _differsSince = [];
    private DateTimeOffset _refreshedAt;

    /// <summary>The incidents that open, change or end now.</summary>
    public List<StoredIncident> Step(IReadOnlyList<StoredIncident> stored, IEnumerable<Problem> problems, DateTimeOffset now)
    {
        List<StoredIncident> open = [.. stored.Where(static s => s.Incident.EndedAt is null)];
        var found = problems.OrderByDescending(static p => (p.AlertAfter is not null, p.Severity)).DistinctBy(KeyOf).ToDictionary(KeyOf);
        _foundSince = found.Where(static f => f.Value.AlertAfter is not null)
            .ToDictionary(static f => f.Key, f => _foundSince.GetValueOrDefault(f.Key, now));
        List<StoredIncident> changes = [];
        HashSet<(string, string)> known = [.. open.Select(KeyOf)];
        foreach (IGrouping<string, Problem> kind in found.Values.Where(p => !known.Contains(KeyOf(p))).ToLookup(static p => p.Kind))
        {
            changes.AddRange(OpenDue(kind, stored, found, now));
        }
        changes.AddRange(Update(open, found, now));
        changes.AddRange(EndQuiet(open.FindAll(s => !found.ContainsKey(KeyOf(s))), now));
        return changes;
    }

    /// <summary>The ended incidents that are no longer kept.</summary>
    public static IEnumerable<StoredIncident> Expired(IEnumerable<StoredIncident> stored) =>
        stored.Where(static s => s.Incident.EndedAt is not null).OrderByDescending(static s => s.Incident.EndedAt).Skip(MaxEnded);

    private static (string Kind, string SubjectId) KeyOf(StoredIncident stored) => (stored.Incident.Kind, stored.Incident.SubjectId);

    private static (string Kind, string SubjectId) KeyOf(Problem problem) => (problem.Kind, problem.SubjectId);

    private static ProblemSeverity AtLeastWarning(ProblemSeverity severity) => Problem.CriticalIf(severity == ProblemSeverity.Critical);

    // Nodes and users supply parts of these texts.
    private static string Plain(string text) =>
        string.Concat(text.EnumerateRunes().Take(MaxTextChars).Select(static r => Rune.IsControl(r) ? " " : r.ToString()));

    private static Incident WithTextOf(Problem problem, Incident incident)
    {
        ProblemText text = problem.Describe();
        return new(incident) { Subject = Plain(text.Subject), Summary = Plain(text.Summary), Fix = Plain(text.Fix), Page = text.Page };
    }

    // It adds the shared incident of a burst to the problems that were found, so that it stays open.
    private List<StoredIncident> OpenDue(
        IGrouping<string, Problem> kind, IReadOnlyList<StoredIncident> stored, Dictionary<(string, string), Problem> found,
        DateTimeOffset now)
    {
        List<Incident> ofKind = [.. stored.Select(static s => s.Incident).Where(i => i.EndedAt is null && i.Kind == kind.Key)];
        DateTimeOffset? burstEnd = ofKind.Find(static i => i.SubjectId == Overflow)?.StartedAt.ToDateTimeOffset() + BurstWindow;
        List<Problem> due = [.. kind.Where(p => now - Since(p) >= p.AlertAfter && !IsOfBurst(p))];
        int recent = ofKind.Count(i => now - i.StartedAt.ToDateTimeOffset() < BurstWindow);
        int free = Math.Max(0, Math.Min(MaxPerBurst - recent, MaxOpenPerKind - ofKind.Count));
        List<StoredIncident> opened = [.. due.Take(free).Select(problem => Open(problem, stored, now))];
        if (due.Count > free || kind.Any(IsOfBurst))
        {
            ProblemSeverity worst = kind.Max(static p => p.AlertAfter is null ? ProblemSeverity.NoSeverity : p.Severity);
            Problem rest = found[(kind.Key, Overflow)] = new(kind.Key, Overflow, worst, TimeSpan.Zero, static () =>
                new("(several)", $"More than {MaxPerBurst} incidents of this kind have begun", "See swarmctl cluster status", ""));
            opened.AddRange(burstEnd is null ? [Open(rest with { IsReported = kind.Any(static p => p.IsReported) }, stored, now)] : []);
        }
        return opened;

        DateTimeOffset Since(Problem problem) => _foundSince.GetValueOrDefault(KeyOf(problem), now);

        bool IsOfBurst(Problem problem) => burstEnd is not null && (Since(problem) < burstEnd || Since(problem) < startedAt + ReportTime);
    }

    private StoredIncident Open(Problem problem, IReadOnlyList<StoredIncident> stored, DateTimeOffset now)
    {
        var incident = new Incident
        {
            Id = newId(),
            Kind = problem.Kind,
            SubjectId = problem.SubjectId,
            Severity = AtLeastWarning(problem.Severity),
            StartedAt = now.ToTimestamp(),
        };
        StoredIncident? last = stored.Where(s => KeyOf(s) == KeyOf(problem)).MaxBy(static s => s.Incident.EndedAt);
        bool repeats = now - last?.Incident.EndedAt.ToDateTimeOffset() < RepeatWindow;
        return new()
        {
            Incident = WithTextOf(problem, incident),
            Repeats = repeats ? last!.Repeats + 1 : 0,
            IsReported = problem.IsReported,
        };
    }

    // An incident follows its problem: it gets worse quickly, and better slowly, so that a flapping subject sends few messages.
    private List<StoredIncident> Update(List<StoredIncident> open, Dictionary<(string, string), Problem> found, DateTimeOffset now)
    {
        bool refreshes = (now - _refreshedAt).Duration() >= RefreshInterval;
        _refreshedAt = refreshes ? now : _refreshedAt;
        (Dictionary<string, DateTimeOffset> before, _differsSince) = (_differsSince, []);
        List<StoredIncident> changes = [];
        foreach (StoredIncident stored in open)
        {
            if (found.GetValueOrDefault(KeyOf(stored)) is not { AlertAfter: not null, Severity: not ProblemSeverity.NoSeverity } problem)
            {
                continue;
            }
            Incident incident = refreshes ? WithTextOf(problem, stored.Incident) : stored.Incident;
            if (problem.Severity != AtLeastWarning(incident.Severity))
            {
                DateTimeOffset since = _differsSince[incident.Id] = before.GetValueOrDefault(incident.Id, now);
                bool isWorse = problem.Severity == ProblemSeverity.Critical;
                if (now - since >= (isWorse ? WorseTime : BetterTime))
                {
                    incident = WithTextOf(problem, incident);
                    (incident.Severity, incident.Escalations) = (problem.Severity, incident.Escalations + (isWorse ? 1u : 0));
                    incident.HasChangedSeverity = true;
                    _differsSince.Remove(incident.Id);
                }
            }
            changes.AddRange(incident.Equals(stored.Incident) ? [] : [new(stored) { Incident = incident }]);
        }
        return changes;
    }

    private IEnumerable<StoredIncident> EndQuiet(List<StoredIncident> notFound, DateTimeOffset now)
    {
        List<StoredIncident> quiet = notFound.FindAll(s => !s.IsReported || now - startedAt >= ReportTime);
        _quietSince = quiet.ToDictionary(static s => s.Incident.Id, s => _quietSince.GetValueOrDefault(s.Incident.Id, now));
        return quiet.Where(s => now - _quietSince[s.Incident.Id] >= QuietTimes[Math.Min(s.Repeats, QuietTimes.Length - 1)])
            .Select(s => new StoredIncident(s) { Incident = { EndedAt = now.ToTimestamp() } });
    }
}
