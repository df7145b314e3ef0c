using Microsoft.Extensions.Logging;
using Skep.Api;

namespace Skep.Streams.Access;

/// <summary>State shared by all logins on a broker: password checks, and the rate limit for failures.</summary>
/// <param name="state">The cluster's users.</param>
/// <param name="isReady">Completes when the broker has loaded the users; false on timeout.</param>
internal sealed partial class Authenticator(Func<AccessState> state, Func<Task<bool>> isReady, TimeProvider time, ILogger logger)
    : IDisposable
{
    // The response to a failed login is delayed, to slow down guessing.
    private static readonly TimeSpan FailurePause = TimeSpan.FromMilliseconds(200);

    private readonly long _start = time.GetTimestamp();
    private readonly LoginLimit _limit = new();

    public Passwords Passwords { get; } = new(state);

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Whether there is such a user.</summary>
    public bool Knows(string user) => state().Users.ContainsKey(user);

    /// <summary>Whether a logged-in user has been removed. A broker that re-registers briefly knows no users.</summary>
    public bool HasRemoved(string user) =>
        state() is var now && !ReferenceEquals(now, AccessState.Empty) && !now.Users.ContainsKey(user);

    /// <summary>Why a login cannot be tried at this moment; null if it can.</summary>
    public async Task<string?> WhyNotAsync(string user, string host)
    {
        if (!await isReady())
        {
            return "the broker has not loaded the users yet";
        }

        lock (_limit)
        {
            TimeSpan wait = _limit.Wait(host, user, Now);
            return wait > TimeSpan.Zero
                ? $"too many failed logins from this address; try again in {wait.TotalSeconds:0.#} s" : null;
        }
    }

    /// <summary>Records a login that has succeeded.</summary>
    public void Succeed(string user, string host)
    {
        lock (_limit)
        {
            _limit.Succeed(host, user);
        }
    }

    /// <summary>Records a failed login, and completes when the response may be sent.</summary>
    /// <param name="reason">Why.</param>
    /// <param name="isGuess">Whether the password was wrong.</param>
    public Task FailAsync(string user, string host, string reason, bool isGuess, CancellationToken ct)
    {
        if (isGuess)
        {
            lock (_limit)
            {
                _limit.Fail(host, user, Now);
            }
        }

        LogFailed(logger, user.Length <= UserNames.MaxLength ? user : "(a long name)", host, reason);
        return Task.Delay(FailurePause, time, ct);
    }

    public void Dispose() => Passwords.Dispose();

    [LoggerMessage(EventId = 2625, Level = LogLevel.Warning, Message = "The login of user '{User}' from {Host} failed: {Reason}")]
    private static partial void LogFailed(ILogger logger, string user, string host, string reason);
}
