using Skep.Streams.Storage;

namespace Skep.Streams.Managers;

/// <summary>What the managers' leader sees of a broker, beside what all managers have agreed on.</summary>
/// <param name="IsSteady">Whether it has served for a while and other brokers reach it, so that moves count on it.</param>
/// <param name="IsGone">Whether it has not answered for a while, so that moves do not wait for it.</param>
/// <param name="Room">The room on its disk; null until it has told.</param>
internal readonly record struct BrokerSight(bool IsSteady, bool IsGone, DiskCapacity? Room);
