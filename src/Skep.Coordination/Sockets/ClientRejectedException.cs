namespace Skep.Coordination.Sockets;

/// <summary>A client cannot be served. The message may contain names from its certificate, truncated to one line.</summary>
/// <param name="wrong">What was wrong, and what was expected.</param>
/// <param name="remedy">How to fix it.</param>
/// <param name="cause">The underlying exception.</param>
internal sealed class ClientRejectedException(string wrong, string remedy, Exception? cause = null)
    : Exception(string.Concat(wrong.Take(MaxCharacters).Select(static c => char.IsControl(c) ? '?' : c)), cause)
{
    private const int MaxCharacters = 500;

    public string Remedy => remedy;
}
