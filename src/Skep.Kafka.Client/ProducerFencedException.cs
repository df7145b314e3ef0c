namespace Skep.Kafka.Client;

/// <summary>The producer can no longer write: another one has its transactional ID, or its transaction has timed out.</summary>
public sealed class ProducerFencedException(string message) : Exception(message);
