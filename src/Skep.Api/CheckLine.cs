using Skep.V1;

namespace Skep.Api;

/// <summary>Formats the result of a machine check, for <c>swarmd preflight</c> and <c>swarmctl node inspect</c>.</summary>
public static class CheckLine
{
    /// <summary>The name of the finding with which a node reports a disk that is nearly full.</summary>
    public const string FullDisk = "full-disk";

    /// <summary>The name of the finding with which a node reports that it cannot keep the logs of tasks.</summary>
    public const string TaskLogs = "task-logs";

    /// <summary>The name of the findings with which a node reports problems of its overlay networks and published ports.</summary>
    public const string Network = "network";

    /// <summary>The finding in one line: <c>warn  engine: …</c></summary>
    public static string Of(CheckFinding finding)
    {
        string level = finding.Level switch
        {
            CheckFinding.Types.Level.Ok => "ok   ",
            CheckFinding.Types.Level.Warning => "warn ",
            _ => "ERROR",
        };
        return $"{level} {finding.Name}: {finding.Text}";
    }
}
