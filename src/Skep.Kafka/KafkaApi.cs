namespace Skep.Kafka;

/// <summary>An API of the protocol.</summary>
/// <param name="From">The lowest version that is known.</param>
/// <param name="To">The highest version that is known.</param>
/// <param name="FlexibleFrom">The first flexible version, with tagged fields and compact lengths.</param>
public sealed record KafkaApi(short Key, string Name, short From, short To, short FlexibleFrom)
{
    /// <summary>Whether a version has tagged fields and compact lengths.</summary>
    public bool IsFlexible(short version) => version >= FlexibleFrom;
}

/// <summary>Fields that are written together.</summary>
public interface IKafkaStructure
{
    /// <summary>Writes the fields that a version has.</summary>
    void Write(KafkaWriter writer, short version);
}

/// <summary>The body of a request or response.</summary>
public interface IKafkaMessage<TSelf>
    where TSelf : IKafkaMessage<TSelf>
{
    /// <summary>The API that it belongs to.</summary>
    static abstract KafkaApi Api { get; }

    /// <summary>Reads the fields that a version has.</summary>
    /// <exception cref="KafkaFormatException">The message is malformed.</exception>
    static abstract TSelf Read(ref KafkaReader reader, short version);
}

/// <summary>Bytes do not follow the protocol; the message says where.</summary>
public sealed class KafkaFormatException(string message) : Exception(message);
