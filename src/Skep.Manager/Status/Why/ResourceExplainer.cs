using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Explains which resource is insufficient for a task, and how much of it the closest node has.</summary>
internal static class ResourceExplainer
{
    /// <summary>Explains why none of the nodes has enough resources.</summary>
    public static FilterExplanation Explain(TaskRequirements task, List<NodeState> nodes)
    {
        (NodeState nearest, List<Demand> lacking) = Nearest(task, nodes);
        return new()
        {
            NearestNode = ObjectNames.Of(nearest.Node),
            Summary = string.Join(", and ", lacking.Select(a => SummaryOf(a, nearest, nodes))),
            Mend = string.Join(" ", lacking.Select(a => AdviceFor(a, nearest, nodes))),
        };
    }

    /// <summary>What each of several tasks requires, and what the closest node has of it.</summary>
    public static string InShort(TaskRequirements task, List<NodeState> nodes)
    {
        (NodeState nearest, List<Demand> lacking) = Nearest(task, nodes);
        foreach (Demand a in lacking)
        {
            NodeState largest = nodes.MaxBy(a.Total)!;
            if (a.Total(largest) < a.Amount)
            {
                return $"each requires {a.Text(a.Amount)}, and the largest node ({ObjectNames.Of(largest.Node)}) has "
                    + Less(a, a.Total(largest));
            }
        }
        return $"each requires {string.Join(" and ", lacking.Select(static a => a.Text(a.Amount)))}, and the closest match "
            + $"({ObjectNames.Of(nearest.Node)}) has {string.Join(" and ", lacking.Select(a => Less(a, a.Free(nearest))))}";
    }

    // Rounded amounts can look the same.
    private static string Less(Demand demand, long amount) =>
        demand.Text(Math.Max(0, amount)) is var text && text == demand.Text(demand.Amount) ? "slightly less" : text;

    // The closest node lacks the fewest kinds of resources, and has the largest part of the missing one.
    private static (NodeState Node, List<Demand> Lacking) Nearest(TaskRequirements task, List<NodeState> nodes)
    {
        List<Demand> demand = DemandsOf(task);
        NodeState nearest = nodes.MinBy(n => Distance(demand, n))!;
        return (nearest, [.. demand.Where(a => a.Amount > a.Free(nearest))]);
    }

    private static (int Kinds, double MissingPart) Distance(List<Demand> demand, NodeState node)
    {
        (int kinds, double missingPart) = (0, 0);
        foreach (Demand a in demand)
        {
            long free = a.Free(node);
            if (free < a.Amount)
            {
                (kinds, missingPart) = (kinds + 1, Math.Max(missingPart, 1 - ((double)free / a.Amount)));
            }
        }
        return (kinds, missingPart);
    }

    private static string SummaryOf(Demand demand, NodeState nearest, List<NodeState> nodes)
    {
        NodeState largest = nodes.MaxBy(demand.Total)!;
        return demand.Total(largest) < demand.Amount
            ? $"requires {demand.Text(demand.Amount)}{demand.Of}; the largest node has {demand.Text(demand.Total(largest))} "
            + $"({ObjectNames.Of(largest.Node)})"
            : $"requires {demand.Text(demand.Amount)}{demand.Of}; the most available on any node is "
            + $"{demand.Text(Math.Max(0, demand.Free(nearest)))} of {demand.Text(demand.Total(nearest))} ({ObjectNames.Of(nearest.Node)})";
    }

    private static string AdviceFor(Demand demand, NodeState nearest, List<NodeState> nodes) =>
        demand.Total(nodes.MaxBy(demand.Total)!) < demand.Amount
            ? $"Lower {demand.Flag}, or add a node with at least {demand.Text(demand.Amount)}{demand.Of}."
            : $"Lower {demand.Flag}, free {demand.Text(demand.Amount - demand.Free(nearest))}{demand.Of} on "
            + $"{ObjectNames.Of(nearest.Node)}, or add a node.";

    private static List<Demand> DemandsOf(TaskRequirements task)
    {
        var demand = new List<Demand>();
        if (task.MemoryBytes > 0)
        {
            demand.Add(
                new(task.MemoryBytes, " of memory", "--memory-reservation", AmountText.Size, n =>
                    n.FreeMemoryBytes, n => n.Node.Description?.Resources?.MemoryBytes ?? 0));
        }
        if (task.NanoCpus > 0)
        {
            demand.Add(
                new(task.NanoCpus, "", "--cpu-reservation", AmountText.Cpus, n => n.FreeNanoCpus,
                    n => n.Node.Description?.Resources?.NanoCpus ?? 0));
        }
        foreach ((string kind, long count) in task.Generic)
        {
            demand.Add(
                new(count, "", "--generic-resources", v => $"{v} {kind}", n => n.FreeGeneric(kind), n => TotalGeneric(n.Node, kind)));
        }
        return demand;
    }

    private static long TotalGeneric(Node node, string kind) => new GenericAmounts(node.Description?.Resources?.Generic ?? []).Free(kind);

    private sealed record Demand(
        long Amount, string Of, string Flag, Func<long, string> Text, Func<NodeState, long> Free, Func<NodeState, long> Total);
}
