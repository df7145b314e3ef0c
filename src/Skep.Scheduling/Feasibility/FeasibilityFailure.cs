namespace Skep.Scheduling;

/// <summary>One reason why a task cannot run on a node, as text for users.</summary>
/// <param name="Filter">The failing filter.</param>
/// <param name="What">The resource or property, e.g. "memory" or "constraint node.role==manager".</param>
/// <param name="Requested">What the task requires, e.g. "64 GiB".</param>
/// <param name="Available">What the node has, e.g. "3.2 GiB free of 7.8 GiB".</param>
public sealed record FeasibilityFailure(FeasibilityFilters Filter, string What, string Requested, string Available)
{
    /// <summary>The requested amount in bytes, nano CPUs or units; null if the requirement is not an amount.</summary>
    public long? RequestedAmount { get; init; }

    /// <summary>The free amount in the same unit.</summary>
    public long? AvailableAmount { get; init; }

    public override string ToString() => $"{What}: requires {Requested}, has {Available}";
}
