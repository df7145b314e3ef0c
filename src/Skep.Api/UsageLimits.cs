namespace Skep.Api;

/// <summary>The limits that agents and managers share for <c>skep.v1.Usage</c>.</summary>
public static class UsageLimits
{
    /// <summary>The time between two reports of a node.</summary>
    public const int PeriodSeconds = 10;

    /// <summary>The maximum number of tasks in a report.</summary>
    public const int MaxTasks = 10_000;

    /// <summary>The maximum size of a data plane's summary.</summary>
    public const int MaxDataPlaneBytes = 64 * 1024;
}
