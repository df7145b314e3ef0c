using Microsoft.Extensions.Logging;
using Skep.Api;

namespace Skep.Streams.Access;

/// <summary>What the logins of all of a broker's clients share: the passwords, and the limit for wrong ones.</summary>
/// <param name="state">The cluster's users.</param>
/// <param name="isReady">Returns when the broker knows the users, or false if it does not learn of them in time.</param>
/// <param name="logger">Where failures go.</param>
internal sealed partial class Authenticator(Func<AccessState> state, Func<Task<bool>> isReady, TimeProvider time, ILogger logger)
    : IDisposable
{
    // A client that has failed waits for the answer, so that it does not guess quickly.
    private static readonly TimeSpan FailurePause = TimeSpan.FromMilliseconds(200);

    private readonly long _start = time.GetTimestamp();
    private readonly LoginLimit _limit = new();

    public Passwords Passwords { get; } = new(state);

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Whether there is such a user.</summary>
    public bool Knows(string user) => state().Users.ContainsKey(user);

    /// <summary>Whether a user who has logged in is there no more. A broker that begins anew knows nobody for a moment.</summary>
    public bool HasRemoved(string user) =>
        state() is var now && !ReferenceEquals(now, AccessState.Empty) && !now.Users.ContainsKey(user);

    /// <summary>Why a login cannot be tried at this moment; null if it can.</summary>
    public async Task<string?> WhyNotAsync(string user, string host)
    {
        if (!await isReady())
        {
            return "the broker does not know the users yet";
        }

        lock (_limit)
        {
            TimeSpan wait = _limit.Wait(host, user, Now);
            return wait > TimeSpan.Zero
                ? $"too many passwords from there were wrong; the next one is looked at in {wait.TotalSeconds:0.#} s" : null;
        }
    }

    /// <summary>Notes a login that has succeeded.</summary>
    public void Succeed(string user, string host)
    {
        lock (_limit)
        {
            _limit.Succeed(host, user);
        }
    }

    /// <summary>Notes a login that has failed, and returns when the client may hear of it.</summary>
    /// <param name="host">The client's address.</param>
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

        LogFailed(logger, user.Length <= User.MaxNameLength ? user : "(a long name)", host, reason);
        return Task.Delay(FailurePause, time, ct);
    }

    public void Dispose() => Passwords.Dispose();

    [LoggerMessage(EventId = 2625, Level = LogLevel.Warning, Message = "The login of user '{User}' from {Host} failed: {Reason}")]
    private static partial void LogFailed(ILogger logger, string user, string host, string reason);
}
