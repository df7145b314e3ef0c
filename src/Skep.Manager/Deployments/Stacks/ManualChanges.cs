using Skep.Api;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>Finds what was changed in a stack's services since the last deployment, as by <c>service update</c>. Pure.</summary>
/// <param name="findKept">Returns what that deployment has kept, or null.</param>
internal sealed class ManualChanges(StoredDeployment? previous, Func<KeptDeployment?> findKept, StackObjects objects)
{
    // What the last deployment's stack would make of the services now. Most plans do not need it.
    private readonly Lazy<IReadOnlyList<ResolvedService>> _asDeployed =
        new(() => findKept() is { } kept ? new ResolvedStack(new() { Stack = kept.Stack }, objects).Services : []);

    /// <summary>A warning for the planned changes that overwrite a manual one; null if none does.</summary>
    public SpecProblem? WarningFor(ResolvedService service, IEnumerable<FieldChange> planned)
    {
        if (service.Stored is not { } stored)
        {
            return null;
        }

        // A step that has not succeeded may have left the service with any spec.
        StoredStep? step = previous?.Steps.LastOrDefault(s => s.ServiceId == stored.Id);
        if (step is not { State: DeploymentStep.Types.State.Done } || step.SpecVersion == StackObjects.SpecVersionOf(stored)
            || _asDeployed.Value.FirstOrDefault(s => s.Stored?.Id == stored.Id) is not { } deployed)
        {
            return null;
        }
        HashSet<string> manual = [.. SpecChanges.Between(stored.Spec, deployed.Spec).Select(static change => change.Field)];
        List<string> keys =
            [.. planned.Where(c => manual.Contains(c.Field)).Select(static c => c.FileKey.Length > 0 ? c.FileKey : c.Field).Distinct()];
        return keys.Count == 0 ? null : new()
        {
            Message = $"this undoes changes that were made outside the file since deployment {previous!.Number}: {UserText.List(keys)}",
        };
    }
}
