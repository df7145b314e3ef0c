using System.Globalization;
using Docker.Swarmkit.V1;
using Grpc.Core;
using static Skep.Api.UserText;

namespace Skep.Specs.Validation;

/// <summary>Validates task specs, for all runtimes.</summary>
internal static class TaskRules
{
    private const long MinNanoCpus = 1_000_000;
    private const long MinMemoryBytes = 4 * 1024 * 1024;

    /// <summary>Checks a complete task spec.</summary>
    public static void Check(TaskSpec spec, SpecErrors errors)
    {
        CheckResources(spec.Resources ?? new(), errors.At("resources"));
        CheckRestart(spec.Restart ?? new(), errors.At("restart"));
        CheckPlacement(spec.Placement, errors.At("placement"));
        switch (spec.RuntimeCase)
        {
            case TaskSpec.RuntimeOneofCase.None:
                errors.Add("", "TaskSpec: missing runtime");
                break;
            case TaskSpec.RuntimeOneofCase.Container:
                ContainerRules.Check(spec.Container, errors.At("container"));
                break;
            case TaskSpec.RuntimeOneofCase.Generic:
                GenericRuntimeRules.Check(spec, errors);
                break;
            default:
                errors.Add("", "RuntimeSpec: unimplemented runtime in service spec", StatusCode.Unimplemented);
                break;
        }
    }

    private static void CheckResources(ResourceRequirements requirements, SpecErrors errors)
    {
        CheckResources(requirements.Limits ?? new(), errors.At("limits"));
        CheckResources(requirements.Reservations ?? new(), errors.At("reservations"));
        if (requirements.SwapBytes is < -1)
        {
            errors.Add("swap_bytes", $"invalid swap value {requirements.SwapBytes}: Must be -1 for no limit, or a number of bytes");
        }
        if (requirements.MemorySwappiness is < -1 or > 100)
        {
            errors.Add(
                "memory_swappiness", $"invalid memory swappiness value {requirements.MemorySwappiness}: Must be between 0 and 100, or -1");
        }
    }

    private static void CheckResources(Resources resources, SpecErrors errors)
    {
        if (resources.NanoCpus is not 0 and < MinNanoCpus)
        {
            string cpus = (resources.NanoCpus / 1e9).ToString("0.#########", CultureInfo.InvariantCulture);
            errors.Add("nano_cpus", $"invalid cpu value {cpus}: Must be at least 0.001");
        }
        if (resources.MemoryBytes is not 0 and < MinMemoryBytes)
        {
            errors.Add("memory_bytes", $"invalid memory value {resources.MemoryBytes}: Must be at least 4MiB");
        }
        foreach ((GenericResource generic, SpecErrors at) in errors.Each("generic", resources.Generic))
        {
            CheckGeneric(generic, at);
        }
    }

    private static void CheckGeneric(GenericResource generic, SpecErrors errors)
    {
        if (generic.DiscreteResourceSpec is not { } discrete)
        {
            errors.AddIf(
                generic.NamedResourceSpec is not { Kind.Length: > 0, Value.Length: > 0 },
                "",
                $"invalid generic resource {Quote(generic.NamedResourceSpec?.Kind ?? "")}: expected a kind, and an amount or a name");
        }
        else if (discrete.Kind.Length == 0 || discrete.Value < 0)
        {
            errors.Add(
                "",
                $"invalid generic resource {Quote(discrete.Kind)}: expected a kind and an amount of 0 or "
                + $"more, not {discrete.Value}");
        }
    }

    private static void CheckRestart(RestartPolicy policy, SpecErrors errors)
    {
        errors.CheckKnown(policy.Condition, "condition", "TaskSpec: restart condition");
        errors.CheckNotNegative(policy.Delay, "delay", "TaskSpec: restart-delay");
        errors.CheckNotNegative(policy.Window, "window", "TaskSpec: restart-window");
    }

    private static void CheckPlacement(Placement? placement, SpecErrors errors)
    {
        foreach ((string expression, SpecErrors at) in errors.Each("constraints", placement?.Constraints))
        {
            if (!Constraint.TryParse([expression], out _, out string? error))
            {
                at.Add("", $"invalid constraint {Quote(expression)}: {error}");
            }
        }
        foreach ((PlacementPreference preference, SpecErrors at) in errors.Each("preferences", placement?.Preferences))
        {
            if (string.IsNullOrEmpty(preference.Spread?.SpreadDescriptor))
            {
                at.Add("", "invalid placement preference: expected spread over a node property, such as node.labels.zone");
            }
        }
    }
}
