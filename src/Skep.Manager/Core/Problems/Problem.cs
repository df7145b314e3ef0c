using Skep.V1;

namespace Skep.Manager.Problems;

/// <summary>What a problem says. Alerts leave the cluster, so only <see cref="Detail"/> may quote an engine, a task or a label.</summary>
/// <param name="Page">In the console.</param>
internal sealed record ProblemText(string Subject, string Summary, string Fix, string Page)
{
    /// <summary>The cause with the fix, for the status.</summary>
    public string Detail { get; init; } = "";
}

/// <summary>Something that is wrong at one moment. It becomes an incident if it lasts.</summary>
/// <param name="Severity">Without one, the problem is not listed, as for a service that is starting.</param>
/// <param name="AlertAfter">How long it must last; null if it only keeps an open incident from ending.</param>
/// <param name="Describe">Is called only for the problems that are shown, which are few even if thousands of nodes are down.</param>
internal sealed record Problem(string Kind, string SubjectId, ProblemSeverity Severity, TimeSpan? AlertAfter, Func<ProblemText> Describe)
{
    /// <summary>Whether it is known only from reports in the leader's memory, so that a new leader cannot tell that it is over.</summary>
    public bool IsReported { get; init; }

    public static ProblemSeverity CriticalIf(bool isCritical) => isCritical ? ProblemSeverity.Critical : ProblemSeverity.Warning;

    public ClusterProblem Show()
    {
        ProblemText text = Describe();
        return new()
        {
            Kind = Kind,
            SubjectId = SubjectId,
            Severity = Severity,
            Subject = text.Subject,
            Summary = text.Summary,
            Fix = text.Fix,
            Page = text.Page,
            Detail = text.Detail,
        };
    }
}
