using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>
/// Warns about a service that looks like a second instance of another one's database, as after renaming a stack. Pure.
/// </summary>
internal static class SameDataWarnings
{
    /// <param name="before">The stored spec; null for a new service.</param>
    public static IEnumerable<SpecProblem> Of(IStoreView view, ServiceSpec? before, Service service)
    {
        List<(string Data, string Target)> added = [.. WrittenData.Of(service.Spec).Except(WrittenData.Of(before))];
        if (added.Count == 0)
        {
            return [];
        }
        string? stack = StackLabels.StackOf(service.Spec.Annotations);
        IEnumerable<SpecProblem> warnings =
            from other in view.List<Service>()
            where other.Id != service.Id && other.Spec.Task?.Container is { Mounts.Count: > 0 }
            where stack is null || StackLabels.StackOf(other.Spec.Annotations) != stack
            where ImageReference.ShareRepository(other.Spec.Task.Container.Image, service.Spec.Task.Container.Image)
            from mount in WrittenData.Of(other.Spec).Intersect(added)
            select new SpecProblem
            {
                Field = "task.container.mounts",
                Message = $"service {UserText.Short(other.Spec.Annotations.Name)} already writes to {WrittenData.Describe(mount.Data)}, "
                    + "with the same image and path. Two servers on one directory corrupt a database: remove that service first",
            };
        return warnings.Take(1);
    }
}
