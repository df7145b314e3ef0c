namespace Skep.Identity.Keys;

/// <summary>The manager is locked, and the unlock key is missing or wrong.</summary>
public sealed class KeyLockedException : Exception
{
    private const string Text =
        "swarm is encrypted and needs to be unlocked before it can be used: provide the manager's unlock key (SWMKEY-1-…)";

    /// <summary>Creates the exception for a missing key.</summary>
    public KeyLockedException()
        : base(Text)
    {
    }

    /// <summary>Creates the exception for a wrong key.</summary>
    public KeyLockedException(Exception cause)
        : base(Text, cause)
    {
    }

    /// <summary>For serializers only.</summary>
    public KeyLockedException(string message)
        : base(message)
    {
    }
}
