namespace Skep.Specs.Notations;

/// <summary>A value does not follow its notation. The caller knows where the value came from, and adds that to the message.</summary>
/// <param name="text">The value, as far as it may be shown.</param>
/// <param name="reason">What is wrong, and what was expected.</param>
/// <param name="suggestion">A corrected value that completes the reason.</param>
public sealed class NotationException(string text, string reason, string? suggestion = null)
    : FormatException($"invalid value \"{text}\": {reason} {suggestion}".TrimEnd())
{
    /// <summary>What is wrong, and what was expected.</summary>
    public string Reason => reason;

    /// <summary>The message for the value of a flag, in the form of Docker's and SwarmKit's.</summary>
    public string MessageFor(string flag) =>
        $"invalid argument \"{text}\" for {flag}: {reason}{(suggestion is null ? "" : $" {flag} {suggestion}")}";
}
