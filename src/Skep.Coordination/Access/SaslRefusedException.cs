namespace Skep.Coordination.Access;

/// <summary>A client's SASL authentication failed.</summary>
/// <param name="reason">The reason, for the log only; text from the client is sanitized.</param>
internal sealed class SaslRefusedException(
    string reason) : Exception(string.Concat(reason.Take(MaxReason).Select(static c => char.IsControl(c) ? '?' : c)))
{
    private const int MaxReason = 200;
}
