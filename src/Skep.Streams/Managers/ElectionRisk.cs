namespace Skep.Streams.Managers;

/// <summary>Why the election of a partition's longest log is left to the operator.</summary>
internal enum ElectionRisk
{
    None,

    /// <summary>The recovered metadata lacks a reassignment, so all the replicas that it names may be outdated.</summary>
    Reassigned,

    /// <summary>The longest log was salvaged, and starts after another replica, which would delete its first records.</summary>
    LacksFirstRecords,
}
