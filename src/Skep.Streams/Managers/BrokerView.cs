using Skep.Streams.Storage;

namespace Skep.Streams.Managers;

/// <summary>What the leading manager observes of a broker, in addition to the replicated metadata.</summary>
/// <param name="IsSteady">Whether it has served for a while and other brokers reach it, so that moves can rely on it.</param>
/// <param name="IsGone">Whether it has not responded for a while, so that moves do not wait for it.</param>
/// <param name="Capacity">Its disk capacity; null until it has reported.</param>
internal readonly record struct BrokerView(bool IsSteady, bool IsGone, DiskCapacity? Capacity);
