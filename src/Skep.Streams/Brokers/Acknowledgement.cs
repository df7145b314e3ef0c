namespace Skep.Streams.Brokers;

/// <summary>The outcome of a batch that a client has produced.</summary>
internal abstract class Acknowledgement
{
    /// <summary>The offset of the batch's first record.</summary>
    public long BaseOffset { get; set; } = -1;

    /// <summary>The time that the broker gave the records, in milliseconds since 1970; -1 if they keep the producer's.</summary>
    public long BrokerTimeMs { get; set; } = -1;

    /// <summary>The offset of the log's first record.</summary>
    public long LogStart { get; set; } = -1;

    /// <summary>The protocol's error; 0 if the batch is stored as the client wants it.</summary>
    public short Error { get; private set; }

    /// <summary>The error message.</summary>
    public string? Message { get; private set; }

    /// <summary>Completes the wait. Call it once.</summary>
    public void Complete(short error = 0, string? message = null)
    {
        (Error, Message) = (error, message);
        OnComplete();
    }

    protected abstract void OnComplete();
}
