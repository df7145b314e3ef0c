using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.V1;
using Result = Skep.V1.NetworkStep.Types.Result;

namespace Skep.Manager.Why;

/// <summary>Decides the steps of a path up to the name lookup. Each step presumes that the earlier ones have passed. Pure.</summary>
internal static class PathSteps
{
    private const int MaxListed = 5;

    public static NetworkStep Source(PathFacts facts, bool isTask) => facts.Source is { } source
        ? Step("source", Result.Passed, $"{source.Name} runs on {source.NodeName}")
        : Step(
            "source",
            Result.Failed,
            isTask ? $"task {facts.From} is not running" : $"{facts.From} has no running task",
            $"See swarmctl {(isTask ? "task" : "service")} why {facts.From}");

    /// <summary>The remaining steps if the name is that of a built-in service; otherwise none.</summary>
    public static IEnumerable<NetworkStep> BuiltIn(PathFacts facts)
    {
        if (BuiltInService.All.FirstOrDefault(s => s.Host.Equals(facts.To.TrimEnd('.'), StringComparison.OrdinalIgnoreCase)) is not { } to)
        {
            yield break;
        }
        PlacedTask source = facts.Source!;
        IReadOnlyList<BuiltInService> used = SkepLabels.Of(source.Task).Used;
        string label = SkepLabels.Uses.Name, service = source.Task.ServiceAnnotations?.Name ?? facts.From;
        yield return used.Contains(to)
            ? Step("label", Result.Passed, $"the label {label} of {source.Name} lists {to.Name}")
            : Step(
                "label",
                Result.Failed,
                $"{source.Name} has no label {label} that lists {to.Name}",
                source.Task.Spec?.Container is null
                    ? $"Only containers can use {to.Host}: connect to the address of --{to.Name}"
                    : $"swarmctl service update {service} --label-add {label}={string.Join(',', used.Append(to).Select(s => s.Name))}");

        // The node accepts every connection before it relays it, so a probe would prove nothing.
        yield return Step(
            "relay",
            Result.Unknown,
            $"not tested: {source.NodeName} relays connections to {to.Host}:{to.Port}",
            $"If they fail, see swarmctl service why {service} and the log of swarmd on {source.NodeName}");
    }

    /// <summary>Null if no service has the name, which is for the name step to say.</summary>
    public static NetworkStep? Network(PathFacts facts)
    {
        if (facts.Destinations.Length > 0)
        {
            return Step("network", Result.Passed, $"both are on {List(facts.Destinations.Select(static d => d.Network))}");
        }
        SwarmTask task = facts.Source!.Task;
        string service = task.ServiceAnnotations?.Name ?? facts.From;
        string Add(string network, string to) => task.Spec?.Container is null
            ? "Only containers can attach to overlay networks: publish a port, and connect to that"
            : $"swarmctl service update {to} --network-add {network}";
        if (facts.Elsewhere is not { } other)
        {
            return facts.Networks.Length > 0
                ? null
                : Step("network", Result.Failed, $"no shared network: {facts.From} is on no overlay network", Add("NETWORK", service));
        }
        string sides = $"{facts.From} is on {Networks(facts.Networks)}, and {other.Name} is on {Networks(other.Networks)}";
        return other.Networks.Intersect(facts.Networks).Any()
            ? Step(
                "network",
                Result.Failed,
                $"no shared network has the name {facts.To}: {sides}",
                $"Use the name {other.Name}, or give that service the alias on a shared network")
            : Step(
                "network",
                Result.Failed,
                $"no shared network: {sides}",
                other.Networks is [var theirs, ..] ? Add(theirs, service) : Add(facts.Networks.FirstOrDefault("NETWORK"), other.Name));
    }

    public static NetworkStep Tasks(PathFacts facts)
    {
        Destination best = facts.Destinations.MaxBy(static d => d.Tasks.Count(static t => t.IsServing))!;
        int serving = best.Tasks.Count(static t => t.IsServing);
        IEnumerable<string> states = best.Tasks.Select(static t => $"{t.Name} is " + (
            LostTasks.IsDown(t.Node) ? "lost" : t.Task.DesiredState > TaskState.Running ? "stopping" : WireNames.Of(t.Task.Status.State)));
        return serving > 0
            ? Step("tasks", Result.Passed, $"{facts.To} has {UserText.Count(serving, "healthy task")}")
            : Step(
                "tasks",
                Result.Failed,
                $"{facts.To} has no healthy task{(best.Tasks.Length > 0 ? $": {List(states)}" : "")}",
                $"See swarmctl service why {best.Service}");
    }

    /// <summary>The step for a name that no service has.</summary>
    /// <param name="lookup">Null if the name was not looked up.</param>
    public static NetworkStep UnknownName(PathFacts facts, LookupProbe? lookup) => lookup is { Addresses.Count: > 0 }
        ? Step(
            "name",
            Result.Unknown,
            $"{facts.To} resolves to {List(lookup.Addresses)}, but is no service or task on {List(facts.Networks)}",
            "Only paths on overlay networks can be tested")
        : Step(
            "name",
            Result.Failed,
            $"name not found: {facts.To} is no service, alias or task {(lookup is null ? "that you may view " : "")}on "
            + List(facts.Networks),
            "Use SERVICE, an alias, tasks.SERVICE or SERVICE.SLOT.TASKID; swarmctl service ls lists the services");

    /// <summary>The destination that the source's application would reach; null if the lookup returned none of them.</summary>
    public static Destination? Resolved(PathFacts facts, LookupProbe lookup) =>
        Array.Find(facts.Destinations, d => d.Addresses.Overlaps(lookup.Addresses));

    public static NetworkStep Name(PathFacts facts, LookupProbe lookup)
    {
        if (Resolved(facts, lookup) is { } to)
        {
            string addresses = List(lookup.Addresses.Where(to.Addresses.Contains));
            return to.Tasks.Any(static t => t.IsServing)
                ? Step("name", Result.Passed, $"{facts.To} resolves to {addresses} on {to.Network}")
                : Step(
                    "name",
                    Result.Failed,
                    $"{facts.To} resolves to {addresses} on {to.Network}, where it has no healthy task",
                    $"See swarmctl service why {to.Service}, or use NAME.NETWORK to choose another network");
        }
        string node = facts.Source!.NodeName, expected = List(facts.Destinations.SelectMany(static d => d.Addresses));
        string summary = lookup.Error.Length > 0 ? $"name not found: the lookup of {facts.To} on {node} failed: {lookup.Error}"
            : lookup.Addresses.Count == 0 ? $"name not found: the DNS server on {node} has no address for {facts.To}"
            : $"{facts.To} resolves to {List(lookup.Addresses)} on {node}, but {expected} was expected";
        return Step("name", Result.Failed, summary, $"If the service has just changed, try again; or see swarmctl node why {node}");
    }

    /// <summary>The step for a probe that the source's node did not run.</summary>
    public static NetworkStep NotTested(string name, PlacedTask source, string why) => Step(
        name,
        Result.Unknown,
        $"not tested, because {source.NodeName} sent no probes: {why}",
        SkepMark.IsOn(source.Node)
            ? $"See swarmctl node why {source.NodeName}, or test from a task on another node"
            : $"Test it on {source.NodeName}, with docker exec {source.Task.Status?.Container?.ContainerId}");

    public static NetworkStep Step(string name, Result result, string summary, string fix = "") =>
        new() { Name = name, Result = result, Summary = summary, Fix = fix };

    /// <summary>The first items, and the number of the others.</summary>
    public static string List(IEnumerable<string> items)
    {
        string[] all = [.. items.Distinct(StringComparer.Ordinal)];
        return string.Join(", ", all.Take(MaxListed)) + (all.Length > MaxListed ? $" and {all.Length - MaxListed} more" : "");
    }

    private static string Networks(string[] names) => names.Length > 0 ? List(names) : "no overlay network";
}
