using Skep.Api;
using Skep.V1;

namespace Skep.Node.Preflight;

/// <summary>The severity of a finding. The values match the gRPC contract.</summary>
public enum CheckLevel
{
    /// <summary>Nothing is wrong, or the check is inconclusive.</summary>
    Ok,

    /// <summary>The node runs with reduced capabilities.</summary>
    Warning,

    /// <summary>The node does not start, or does not reach the others.</summary>
    Error,
}

/// <summary>What one check found.</summary>
/// <param name="Name">The check's name for <c>--ignore-check</c>.</param>
/// <param name="Text">What was found, what was expected, and the fix.</param>
public sealed record CheckResult(string Name, CheckLevel Level, string Text)
{
    internal bool HasTimedOut { get; init; }

    /// <summary>If set, the node gets no new tasks on overlay networks.</summary>
    internal string? WhyNoNetworks { get; init; }

    internal string? WhyRouterIsClosed { get; init; }

    /// <summary>The line for users: <c>ERROR port: 4242 is in use by …</c></summary>
    public string ToLine() => CheckLine.Of(Named(Name));

    /// <summary>The result as it is reported to managers. Their status lists the findings about networks.</summary>
    internal CheckFinding ToFinding() => Named(WhyNoNetworks is null ? Name : CheckLine.Network);

    /// <summary>The engine labels that tell the scheduler and the routes' status of it.</summary>
    internal IEnumerable<KeyValuePair<string, string>> Labels()
    {
        if (WhyNoNetworks is not null)
        {
            yield return new(DataPathLabels.Blocked, WhyNoNetworks);
        }
        if (WhyRouterIsClosed is not null)
        {
            yield return new(RouterLabel.Closed, WhyRouterIsClosed);
        }
    }

    private CheckFinding Named(string name) => new() { Name = name, Level = (CheckFinding.Types.Level)Level, Text = Text };
}
