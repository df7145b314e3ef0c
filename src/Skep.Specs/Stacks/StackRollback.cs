using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.V1;
using Action = Skep.V1.PlannedObject.Types.Action;

namespace Skep.Specs.Stacks;

/// <summary>Decides what a rollback deploys. Pure.</summary>
public static class StackRollback
{
    /// <summary>
    /// The last deployment that succeeded before the present state was deployed; 0 for none. Deployments that changed nothing do not
    /// count, and a second rollback goes further back instead of undoing the first.
    /// </summary>
    /// <param name="history">The newest first.</param>
    public static ulong TargetOf(IReadOnlyList<Deployment> history)
    {
        ulong present = ulong.MaxValue;
        foreach (Deployment deployment in history)
        {
            if (deployment.Number > present)
            {
                continue;
            }
            if (deployment.RollbackOf != 0)
            {
                // After a rollback that has failed, the next one tries the same deployment again, unless that had failed too.
                if (deployment.State != Deployment.Types.State.Succeeded)
                {
                    return history.Any(d => d.Number == deployment.RollbackOf && IsGood(d))
                        ? deployment.RollbackOf
                        : GoodBefore(deployment);
                }
                present = deployment.RollbackOf;
            }
            else if (deployment.MoreChanges > 0 || deployment.Changes.Any(static change => change.Action != Action.Run))
            {
                return GoodBefore(deployment);
            }
        }
        return 0;

        ulong GoodBefore(Deployment deployment) => history.FirstOrDefault(d => d.Number < deployment.Number && IsGood(d))?.Number ?? 0;

        static bool IsGood(Deployment deployment) => deployment is { State: Deployment.Types.State.Succeeded, IsKept: true };
    }

    /// <summary>The stack that returns to a kept one. It leaves jobs as they are, so that no migration runs again.</summary>
    public static StackSpec SpecOf(StackSpec kept)
    {
        StackSpec stack = Without(kept, IsLeftAlone);
        HashSet<string> projectPaths =
            [.. stack.Directories.Where(static d => d.Kind == ProjectDirectory.Types.Kind.Bind).Select(static d => d.Path)];
        foreach (StackService service in stack.Services)
        {
            // These labels say where data was then. Without them, the service keeps those that it has now.
            bool bindsProject = service.Spec.Task?.Container?.Mounts.Any(mount => projectPaths.Contains(mount.Source)) == true;
            service.Spec = DataLabels.Copy(bindsProject ? [SkepLabels.ImageVolumes] : DataLabels.All, null, service.Spec);
        }

        // A choice of where data lives was for that deployment, and a copy was made once.
        foreach (ProjectDirectory directory in stack.Directories)
        {
            directory.IsChosen = false;
            directory.Kind = directory.Kind == ProjectDirectory.Types.Kind.Copy ? ProjectDirectory.Types.Kind.Volume : directory.Kind;
        }
        return stack;
    }

    /// <summary>A copy of a stack in which some jobs are inactive, so that a deployment neither runs nor prunes them.</summary>
    public static StackSpec Without(StackSpec original, Func<ServiceSpec, bool> isLeftOut)
    {
        StackSpec stack = original.Clone();
        var jobs = stack.Services.Where(service => isLeftOut(service.Spec)).ToDictionary(NameOf, StringComparer.OrdinalIgnoreCase);
        List<StackService> services = [.. stack.Services.Where(service => !jobs.ContainsKey(NameOf(service)))];
        foreach (StackService service in services)
        {
            List<StackDependency> dependencies = WithoutJobs(service, jobs);
            service.DependsOn.Clear();
            service.DependsOn.Add(dependencies);
        }
        stack.Services.Clear();
        stack.Services.Add(services);
        stack.InactiveServices.Add(jobs.Keys);
        return stack;
    }

    /// <summary>Whether it is a job that a deployment would run. A scheduled one is rolled back like a service.</summary>
    public static bool IsLeftAlone(ServiceSpec spec) => spec.IsJob() && !SkepLabels.Requested(spec).IsScheduled;

    /// <summary>What a user must know before a rollback to a kept stack.</summary>
    public static IEnumerable<string> WarningsFor(StackSpec kept)
    {
        yield return "data is not rolled back: volumes and databases keep their content, including what migrations have changed";
        if (JobsOf(kept).Select(NameOf).ToList() is { Count: > 0 } jobs)
        {
            yield return $"jobs do not run again, and keep their present specs: {UserText.List(jobs)}";
        }
    }

    /// <summary>The error for a deployment that is not kept.</summary>
    public static string NotKept(string stack, ulong number) =>
        $"deployment {number} of stack {UserText.Short(stack)} is not kept. A stack keeps its last deployments since the upgrade to "
        + $"Skep 0.4 was finalized; swarmctl stack history {UserText.Short(stack)} lists them";

    private static string NameOf(StackService service) => service.Spec.Annotations.Name;

    private static IEnumerable<StackService> JobsOf(StackSpec stack) => stack.Services.Where(static service => IsLeftAlone(service.Spec));

    // A service that waited for a job waits for what that job waited for.
    private static List<StackDependency> WithoutJobs(StackService service, Dictionary<string, StackService> jobs)
    {
        List<StackDependency> result = [];
        HashSet<string> seen = new(StringComparer.OrdinalIgnoreCase);
        var open = new Queue<StackDependency>(service.DependsOn);
        while (open.TryDequeue(out StackDependency? dependency))
        {
            if (!jobs.TryGetValue(dependency.Service, out StackService? job))
            {
                result.Add(dependency);
                continue;
            }
            if (!seen.Add(dependency.Service))
            {
                continue;
            }
            foreach (StackDependency inherited in job.DependsOn)
            {
                open.Enqueue(new(inherited) { Restart = false, Optional = inherited.Optional || dependency.Optional });
            }
        }
        return result;
    }
}
