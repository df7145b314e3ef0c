namespace Skep.Pipelines.Merging;

/// <summary>The records of a partition that a result covers.</summary>
/// <param name="First">The first offset.</param>
/// <param name="Last">The last offset.</param>
public readonly record struct OffsetRange(int Partition, long First, long Last);
