namespace Skep.Coordination.Sockets;

/// <summary>A client that cannot be served. What is wrong may hold names from its certificate: no more of them than a line takes.</summary>
/// <param name="wrong">What was wrong, and what was expected.</param>
/// <param name="remedy">How to mend it.</param>
/// <param name="cause">What the system said of it.</param>
internal sealed class TurnedAwayException(string wrong, string remedy, Exception? cause = null)
    : Exception(string.Concat(wrong.Take(MaxCharacters).Select(static c => char.IsControl(c) ? '?' : c)), cause)
{
    private const int MaxCharacters = 500;

    public string Remedy => remedy;
}
