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
    /// <summary>The line for users: <c>ERROR port: 4242 is in use by …</c></summary>
    public string ToLine() => CheckLine.Of(ToFinding());

    /// <summary>The result as it is reported to managers.</summary>
    internal CheckFinding ToFinding() => new() { Name = Name, Level = (CheckFinding.Types.Level)Level, Text = Text };
}
