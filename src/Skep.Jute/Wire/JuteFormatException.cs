namespace Skep.Jute;

/// <summary>
/// The bytes are not a valid jute record: they are truncated, too long, or contain an invalid length. Close the connection that they came
/// from.
/// </summary>
public sealed class JuteFormatException : Exception
{
    /// <summary>Creates the exception without a reason.</summary>
    public JuteFormatException() { }

    /// <param name="message">What was wrong, and what was expected.</param>
    public JuteFormatException(string message) : base(message) { }

    /// <param name="message">What was wrong, and what was expected.</param>
    /// <param name="innerException">The cause.</param>
    public JuteFormatException(string message, Exception innerException) : base(message, innerException) { }
}
