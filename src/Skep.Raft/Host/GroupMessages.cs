using Microsoft.Extensions.Logging;

namespace Skep.Raft;

internal static partial class GroupMessages
{
    [LoggerMessage(
        1,
        LogLevel.Information,
        "raft group {Group} opened: term {Term}, {Records} records read, last entry {LastIndex}, snapshot {SnapshotIndex}")]
    public static partial void Opened(ILogger logger, ulong group, ulong term, long records, ulong lastIndex, ulong snapshotIndex);

    [LoggerMessage(2, LogLevel.Warning, "the raft log in {Directory} ended in a torn, unacknowledged record and was truncated")]
    public static partial void TornTail(ILogger logger, string directory);

    [LoggerMessage(3, LogLevel.Information, "raft group {Group}: snapshot {Index} written, {Segments} log files left")]
    public static partial void SnapshotTaken(ILogger logger, ulong group, ulong index, int segments);

    [LoggerMessage(
        4,
        LogLevel.Warning,
        "raft group {Group}: snapshot {Index} could not be written, the log is kept; next attempt after some more entries")]
    public static partial void SnapshotFailed(ILogger logger, ulong group, ulong index, Exception error);

    [LoggerMessage(5, LogLevel.Error, "raft group {Group}: disk full, proposals are rejected until there is free space: {Reason}")]
    public static partial void Full(ILogger logger, ulong group, string reason);

    [LoggerMessage(6, LogLevel.Information, "raft group {Group}: the disk has free space again, accepting proposals")]
    public static partial void SpaceAvailable(ILogger logger, ulong group);

    [LoggerMessage(7, LogLevel.Critical, "raft group {Group} is stopping")]
    public static partial void Stopped(ILogger logger, ulong group, Exception error);

    [LoggerMessage(
        20,
        LogLevel.Error,
        "raft group {Group}: this member lacks entries that it had acknowledged, as after a return to a disk snapshot. It does not vote "
        + "until the other members have elected a leader, and it has caught up")]
    public static partial void EntriesLost(ILogger logger, ulong group);

    [LoggerMessage(21, LogLevel.Information, "raft group {Group}: this member has caught up, and votes again")]
    public static partial void Recovered(ILogger logger, ulong group);
}
