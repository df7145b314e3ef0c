namespace Skep.Scheduling;

/// <summary>Tasks of one service that wait for resources which others hold.</summary>
/// <param name="Requested">The requirements of each.</param>
/// <param name="Tasks">The number of tasks.</param>
/// <param name="LacksClusterCapacity">Whether the free resources are kept for another share. Otherwise no node has capacity.</param>
/// <param name="NodeIds">The nodes that they are bound to; null if any will do.</param>
public sealed record Unplaced(TaskRequirements Requested, int Tasks, bool LacksClusterCapacity, IReadOnlyList<string>? NodeIds = null);
