using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>The dependencies between the services of a stack, which it identifies by their position in the spec. Pure.</summary>
internal sealed class DependencyGraph
{
    private const int MaxNamedInCycle = 10;

    private readonly IReadOnlyList<ResolvedService> _services;
    private readonly List<(int On, int Position, StackDependency Declared)>[] _edges;
    private readonly List<int> _order = [];

    public DependencyGraph(IReadOnlyList<ResolvedService> services, IEnumerable<string> inactive)
    {
        _services = services;
        Errors = [.. services.Select(static _ => new SpecErrors())];
        _edges = [.. services.Select(static _ => new List<(int, int, StackDependency)>())];
        var indexes = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase);
        foreach ((int index, ResolvedService service) in services.Index())
        {
            indexes.TryAdd(service.Name, index);
        }
        HashSet<string> absent = new(inactive, StringComparer.OrdinalIgnoreCase);
        foreach ((int index, ResolvedService service) in services.Index())
        {
            foreach ((int position, StackDependency dependency) in service.Declared.DependsOn.Index())
            {
                SpecErrors at = Errors[index].At($"depends_on[{position}]");
                string name = UserText.Short(dependency.Service);
                at.CheckKnown(dependency.Condition, "", "the condition of a dependency");
                if (!indexes.TryGetValue(dependency.Service, out int on))
                {
                    at.AddIf(!dependency.Optional, "", absent.Contains(dependency.Service)
                        ? $"it depends on {name}, whose profile is not active: activate the profile, or set required: false"
                        : $"it depends on {name}, which is not a service of the stack: add that service, or remove the dependency");
                    continue;
                }
                at.AddIf(
                    dependency.Condition == StackDependency.Types.Condition.Completed && !services[on].Spec.IsJob(),
                    "",
                    $"it waits for {name} to complete, but only jobs complete: give {name} the mode replicated-job");
                at.AddIf(
                    dependency.Condition == StackDependency.Types.Condition.Completed
                        && SkepLabels.Requested(services[on].Spec).IsScheduled,
                    "",
                    $"it waits for {name} to complete, but a deployment does not run a scheduled job: remove the dependency or schedule");
                _edges[index].Add((on, position, dependency));
            }
        }
        (bool[] visited, bool[] isOnPath) = (new bool[services.Count], new bool[services.Count]);
        for (int index = 0; index < services.Count; index++)
        {
            Visit(index, visited, [], isOnPath);
        }
    }

    /// <summary>The errors in each service's dependencies.</summary>
    public IReadOnlyList<SpecErrors> Errors { get; }

    /// <summary>All services, each after its dependencies unless there is a cycle.</summary>
    public IReadOnlyList<int> Order => _order;

    public IEnumerable<(int On, StackDependency Declared)> DependenciesOf(int service) =>
        _edges[service].Select(static e => (e.On, e.Declared));

    /// <summary>
    /// The services that get new tasks if these do: the jobs that they wait for run again, and services that restart with them follow.
    /// </summary>
    /// <param name="mayFollow">Whether a service's tasks may be replaced for another's sake.</param>
    public HashSet<int> Spread(IEnumerable<int> renewed, Func<int, bool> mayFollow)
    {
        ILookup<int, int> restarting = _edges.Index()
            .SelectMany(static service => service.Item.Where(static e => e.Declared.Restart).Select(e => (e.On, service.Index)))
            .ToLookup(static e => e.On, static e => e.Index);
        HashSet<int> reached = [.. renewed];
        var open = new Stack<int>(reached);
        while (open.TryPop(out int service))
        {
            IEnumerable<int> jobs = _edges[service].Select(static e => e.On).Where(on => _services[on].Spec.IsJob());
            foreach (int next in jobs.Concat(restarting[service]).Where(next => mayFollow(next) && reached.Add(next)))
            {
                open.Push(next);
            }
        }
        return reached;
    }

    // The depth is at most StackLimits.MaxServices.
    private void Visit(int service, bool[] visited, List<int> path, bool[] isOnPath)
    {
        if (visited[service])
        {
            return;
        }
        visited[service] = isOnPath[service] = true;
        path.Add(service);
        foreach ((int on, int position, _) in _edges[service])
        {
            if (isOnPath[on] && Errors[service].All.Count == 0)
            {
                List<int> cycle = path[path.IndexOf(on)..];
                string names = string.Join(" -> ", cycle.Take(MaxNamedInCycle).Select(i => UserText.Short(_services[i].Name)));
                Errors[service].Add(
                    $"depends_on[{position}]",
                    $"the dependencies form a cycle: {names}{(cycle.Count > MaxNamedInCycle ? " -> …" : "")} -> "
                    + $"{UserText.Short(_services[on].Name)}; remove one of them");
            }
            Visit(on, visited, path, isOnPath);
        }
        path.RemoveAt(path.Count - 1);
        isOnPath[service] = false;
        _order.Add(service);
    }
}
