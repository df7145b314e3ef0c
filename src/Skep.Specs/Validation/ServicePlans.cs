using Docker.Swarmkit.V1;
using Skep.V1;

namespace Skep.Specs.Validation;

/// <summary>The part of a service's plan that needs no manager.</summary>
public static class ServicePlans
{
    /// <summary>A plan with these errors, and with the warnings and the diff of a change.</summary>
    /// <param name="before">The stored spec; null for a new service.</param>
    public static SpecPlan Describe(ServiceSpec? before, ServiceSpec after, SpecErrors errors, IEnumerable<Node> nodes) => new()
    {
        Name = after.Annotations?.Name ?? "",
        Errors = { errors.All },
        Warnings = { ServiceWarnings.Of(before, after, nodes) },
        Changes = { SpecChanges.Between(before, ServiceDefaults.WithLabels(after, before)).Take(PlanLimits.MaxChanges) },
    };
}
