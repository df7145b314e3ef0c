using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Linux;

namespace Skep.Agent.Channels;

/// <summary>Whether the managers have a call.</summary>
public enum ManagerSupport
{
    /// <summary>They do, or have not been asked yet.</summary>
    Assumed,

    /// <summary>The leader or the session's manager runs an earlier release.</summary>
    EarlierManagers,

    /// <summary>They are Docker Engines.</summary>
    DockerManagers,
}

/// <summary>How a call has ended.</summary>
/// <param name="Count">How many calls in a row have failed.</param>
public sealed record CallFailure(Exception Error, int Count)
{
    public ManagerSupport Support => Error switch
    {
        RpcException e when CallErrors.IsUnknownToDocker(e) => ManagerSupport.DockerManagers,

        // Earlier releases deny the calls that they do not know.
        RpcException { StatusCode: StatusCode.Unimplemented or StatusCode.PermissionDenied } => ManagerSupport.EarlierManagers,
        _ => ManagerSupport.Assumed,
    };

    public string Reason => Error is RpcException rpc ? $"{rpc.StatusCode}: {rpc.Status.Detail}" : Error.Message;
}

/// <summary>
/// Keeps a call to the leader open for as long as a session lasts. The session outlasts elections and upgrades of the leader, so a call
/// that was refused is tried again, too.
/// </summary>
/// <param name="name">What the call is for, in log messages.</param>
public sealed partial class ReconnectingCall(string name, TimeProvider time, Random random, ILogger logger)
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan EarlierReleaseDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DockerDelay = TimeSpan.FromHours(1);
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(30);

    public TimeSpan MaxBackoff { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Reports a failure in place of the log. It may return the delay before the next call.</summary>
    public Func<CallFailure, TimeSpan?>? OnFailure { get; init; }

    /// <summary>Ends only when the session does, by cancellation.</summary>
    /// <param name="call">Makes the call once. It invokes its argument when the manager has served it.</param>
    public async Task RunAsync(Func<Action, Task> call, CancellationToken session)
    {
        int failures = 0;
        while (true)
        {
            long began = time.GetTimestamp();
            bool wasServed = false;
            Exception error = await ErrorOfAsync(() => call(() => wasServed = true));
            session.ThrowIfCancellationRequested();

            // Each election ends a call that worked. A failure of this node's own code is no such case.
            bool hasWorked = (wasServed && error is RpcException) || time.GetElapsedTime(began) >= StableAfter;
            failures = hasWorked ? 1 : failures + 1;
            var failure = new CallFailure(error, failures);
            await Task.Delay(Report(failure) ?? DelayAfter(failure), time, session);
        }
    }

    private static async Task<Exception> ErrorOfAsync(Func<Task> call)
    {
        try
        {
            await call();
            return new IOException("the manager ended the call");
        }
        catch (Exception e)
        {
            return e;
        }
    }

    private TimeSpan? Report(CallFailure failure)
    {
        if (OnFailure is not null)
        {
            return OnFailure(failure);
        }

        // The session reports problems with the manager.
        LogLevel level = failure.Error is RpcException or IOException ? LogLevel.Debug : LogLevel.Warning;
        if (logger.IsEnabled(level))
        {
            LogFailed(logger, level, name, failure.Reason);
        }
        return null;
    }

    private TimeSpan DelayAfter(CallFailure failure) => failure.Support switch
    {
        ManagerSupport.DockerManagers => DockerDelay,
        ManagerSupport.EarlierManagers => EarlierReleaseDelay,
        _ => Backoff.After(failure.Count, FirstDelay, MaxBackoff) * ((1 + random.NextDouble()) / 2),
    };

    [LoggerMessage(EventId = 5021, Message = "the call for {Name} failed and will be repeated: {Reason}")]
    private static partial void LogFailed(ILogger logger, LogLevel level, string name, string reason);
}
