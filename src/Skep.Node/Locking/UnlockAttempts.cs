using Skep.Identity.Keys;
using Skep.Identity.Tokens;

namespace Skep.Node.Locking;

/// <summary>The outcome of an attempt.</summary>
internal enum UnlockOutcome
{
    Unlocked,
    WrongKey,
    NoKey,
    TooSoon,
}

/// <summary>Tries unlock keys one at a time, with a delay of one second after each wrong one to limit guessing.</summary>
/// <param name="open">Opens the key file with a key, which may be wrong.</param>
internal sealed class UnlockAttempts(Func<byte[], NodeKeyFile> open, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly TaskCompletionSource<NodeKeyFile> _unlocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long? _lastWrong;

    /// <summary>Completes with the unlocked key file.</summary>
    public Task<NodeKeyFile> Unlocked => _unlocked.Task;

    public UnlockOutcome Try(string text)
    {
        byte[] key;
        try
        {
            key = UnlockKey.Parse(text);
        }
        catch (FormatException)
        {
            return UnlockOutcome.NoKey;
        }
        lock (_gate)
        {
            if (_lastWrong is { } last && time.GetElapsedTime(last) < Pause)
            {
                return UnlockOutcome.TooSoon;
            }
            NodeKeyFile file = open(key);
            if (file.IsLocked)
            {
                _lastWrong = time.GetTimestamp();
                return UnlockOutcome.WrongKey;
            }
            _unlocked.TrySetResult(file);
            return UnlockOutcome.Unlocked;
        }
    }
}
