using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;

namespace Skep.Specs;

/// <summary>The times in a task. One that is missing or out of range is the Unix epoch. Pure.</summary>
public static class TaskTimes
{
    public static DateTimeOffset CreatedAt(SwarmTask task) => Read(task.Meta?.CreatedAt);

    /// <summary>When the task was last written.</summary>
    public static DateTimeOffset UpdatedAt(SwarmTask task) => Read(task.Meta?.UpdatedAt);

    /// <summary>When it entered its observed state, by the manager's clock if that is known.</summary>
    public static DateTimeOffset ReportedAt(SwarmTask task) =>
        Read(task.Status?.AppliedAt ?? task.Status?.Timestamp ?? task.Meta?.UpdatedAt);

    private static DateTimeOffset Read(Timestamp? time) =>
        time is null || time.Nanos is < 0 or > 999_999_999 || Math.Abs(time.Seconds) > 62_000_000_000
            ? DateTimeOffset.UnixEpoch
            : time.ToDateTimeOffset();
}
