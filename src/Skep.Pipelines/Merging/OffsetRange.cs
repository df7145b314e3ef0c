namespace Skep.Pipelines.Merging;

/// <summary>The records of a partition that a result covers.</summary>
public readonly record struct OffsetRange(int Partition, long First, long Last);
