namespace Skep.Streams.Metadata;

/// <summary>Why the election of a partition's longest log is left to the operator. The default is no reason.</summary>
/// <param name="WasReassigned">The recovered metadata lacks a reassignment, so all the replicas that it names may be outdated.</param>
/// <param name="Salvaged">The broker with that log, if it was salvaged and starts after a replica that would then delete records.</param>
internal readonly record struct ElectionRisk(bool WasReassigned, int? Salvaged = null);
