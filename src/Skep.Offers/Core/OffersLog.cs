using Microsoft.Extensions.Logging;
using Skep.Mesos;

namespace Skep.Offers.Core;

/// <summary>The log messages about frameworks.</summary>
internal static partial class OffersLog
{
    [LoggerMessage(EventId = 9501, Level = LogLevel.Information, Message = "Framework {Id} ({Name}) has subscribed")]
    public static partial void Subscribed(this ILogger logger, string id, string name);

    [LoggerMessage(
        EventId = 9502,
        Level = LogLevel.Information,
        Message = "Framework {Id} has lost its stream, and is removed unless it subscribes again within {Seconds} s")]
    public static partial void Disconnected(this ILogger logger, string id, double seconds);

    [LoggerMessage(EventId = 9503, Level = LogLevel.Information, Message = "Framework {Id} is removed, and its tasks are killed: {Why}")]
    public static partial void Removed(this ILogger logger, string id, string why);

    [LoggerMessage(EventId = 9504, Level = LogLevel.Warning, Message = "The operation {Operation} of framework {Id} is dropped: {Why}")]
    public static partial void OperationDropped(this ILogger logger, Operation.Types.Type operation, string id, string why);

    [LoggerMessage(EventId = 9505, Level = LogLevel.Information, Message = "Operator {User} calls {Call} of Mesos's operator API")]
    public static partial void OperatorCalls(this ILogger logger, string user, Mesos.Operators.OperatorCall.Types.Type call);

    [LoggerMessage(EventId = 9507, Level = LogLevel.Error, Message = "Task {Task} of framework {Id} cannot be read, and is removed")]
    public static partial void Unreadable(this ILogger logger, string task, string id);

    [LoggerMessage(
        EventId = 9506, Level = LogLevel.Warning, Message = "Frameworks cannot find this leader through zk://: {Why}. Retrying")]
    public static partial void NotPublished(this ILogger logger, string why);

    [LoggerMessage(
        EventId = 9508,
        Level = LogLevel.Warning,
        Message = "A request to --offers from the local port {Port} is refused ({Count} so far, logged once per minute): {Why}")]
    public static partial void RefusedOnLoopback(this ILogger logger, int port, long count, string why);

    [LoggerMessage(
        EventId = 9509,
        Level = LogLevel.Warning,
        Message = "Framework {Id} has lost its stream and must log in to subscribe again. Its tasks are kept until it does, or until "
            + "swarmctl framework teardown is run")]
    public static partial void LockedOut(this ILogger logger, string id);
}
