namespace Skep.Streams.Metadata;

/// <summary>Why the election of a partition's longest log is left to the operator. The default is no reason.</summary>
/// <param name="WasReassigned">The recovered metadata lacks a reassignment, so all the replicas that it names may be outdated.</param>
/// <param name="Salvaged">That log, if it was salvaged and starts after a replica that would then delete records.</param>
internal readonly record struct ElectionRisk(bool WasReassigned, SalvagedLog? Salvaged = null);

/// <summary>The longest log of a partition, and its offsets from <paramref name="Start"/> up to <paramref name="End"/>.</summary>
/// <param name="NextLongestEnd">The end of the log that would be elected without it.</param>
internal readonly record struct SalvagedLog(int Broker, long Start, long End, long NextLongestEnd);
