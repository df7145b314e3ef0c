using Skep.V1;

namespace Skep.Manager.Problems;

/// <summary>
/// All that is wrong in the cluster. Each feature adds a source while the manager is wired. The status, the console, incidents, the log
/// and the metric read this list, so none of them can miss a problem that another shows.
/// </summary>
internal sealed class ProblemList
{
    private readonly List<Func<IEnumerable<Problem>>> _sources = [];

    public ProblemList Add(Func<IEnumerable<Problem>> source)
    {
        _sources.Add(source);
        return this;
    }

    /// <summary>In the order of the sources, including those without a severity.</summary>
    public List<Problem> FindAll() => [.. _sources.SelectMany(static source => source())];

    /// <summary>The problems that a person should see.</summary>
    public List<Problem> FindListed() => FindAll().FindAll(static problem => problem.Severity != ProblemSeverity.NoSeverity);
}
