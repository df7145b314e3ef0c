namespace Skep.Kafka.Client;

/// <summary>A failure that the client does not retry. Transient failures of one request are <see cref="IOException"/>s.</summary>
public sealed class KafkaException(string message) : Exception(message)
{
    /// <summary>The broker's error code; 0 if there is none.</summary>
    public short Code { get; init; }
}
