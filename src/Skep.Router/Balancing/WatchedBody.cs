using Skep.Router.Requests;

namespace Skep.Router.Balancing;

/// <summary>A request's body that notes each read, so that a long upload does not time out and a started one is not repeated.</summary>
/// <param name="length">Null if it is chunked.</param>
internal sealed class WatchedBody(Stream body, long? length, Attempt attempt, TimeProvider time) : AsyncStream
{
    // Skipping this much takes a fraction of a second.
    private const long MaxSkippedBytes = 32L << 30;

    private static readonly AsyncLocal<WatchedBody?> Sending = new();

    private long _remaining = length ?? 0;
    private bool _isSkipping;

    /// <summary>The body that the present request sends.</summary>
    public static WatchedBody? Current { get => Sending.Value; set => Sending.Value = value; }

    public bool IsStarted { get; private set; }

    public override bool CanRead => true;

    /// <summary>Pretends that the rest has arrived, for a connection that discards it.</summary>
    public bool TrySkipRest() => _isSkipping = IsStarted && _remaining <= MaxSkippedBytes;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        IsStarted = true;
        attempt.ProgressAt = time.GetTimestamp();
        int count = _isSkipping ? (int)Math.Clamp(_remaining, 0, buffer.Length) : await body.ReadAsync(buffer, cancellationToken);
        _remaining -= count;
        return count;
    }
}
