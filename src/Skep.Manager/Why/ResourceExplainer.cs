using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Explains which resource a task asks too much of, and how much of it the closest node has.</summary>
internal static class ResourceExplainer
{
    /// <summary>Explains why none of the nodes has enough resources.</summary>
    public static FilterExplanation Explain(TaskRequirements task, List<NodeState> nodes)
    {
        (NodeState nearest, List<Asked> lacking) = Nearest(task, nodes);
        return new()
        {
            NearestNode = ObjectNames.Of(nearest.Node),
            Summary = string.Join(", and ", lacking.Select(a => SummaryOf(a, nearest, nodes))),
            Mend = string.Join(" ", lacking.Select(a => MendOf(a, nearest, nodes))),
        };
    }

    /// <summary>What each of several tasks wants, and what the closest node has of it.</summary>
    public static string InShort(TaskRequirements task, List<NodeState> nodes)
    {
        (NodeState nearest, List<Asked> lacking) = Nearest(task, nodes);
        foreach (Asked a in lacking)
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
    private static string Less(Asked asked, long amount) =>
        asked.Text(Math.Max(0, amount)) is var text && text == asked.Text(asked.Amount) ? "slightly less" : text;

    // The closest node lacks the fewest kinds of resources, and has the largest part of the missing one.
    private static (NodeState Node, List<Asked> Lacking) Nearest(TaskRequirements task, List<NodeState> nodes)
    {
        List<Asked> asked = AskedOf(task);
        NodeState nearest = nodes.MinBy(n => Distance(asked, n))!;
        return (nearest, [.. asked.Where(a => a.Amount > a.Free(nearest))]);
    }

    private static (int Kinds, double MissingPart) Distance(List<Asked> asked, NodeState node)
    {
        (int kinds, double missingPart) = (0, 0);
        foreach (Asked a in asked)
        {
            long free = a.Free(node);
            if (free < a.Amount)
            {
                (kinds, missingPart) = (kinds + 1, Math.Max(missingPart, 1 - ((double)free / a.Amount)));
            }
        }
        return (kinds, missingPart);
    }

    private static string SummaryOf(Asked asked, NodeState nearest, List<NodeState> nodes)
    {
        NodeState largest = nodes.MaxBy(asked.Total)!;
        return asked.Total(largest) < asked.Amount
            ? $"requires {asked.Text(asked.Amount)}{asked.Of}; the largest node has {asked.Text(asked.Total(largest))} "
            + $"({ObjectNames.Of(largest.Node)})"
            : $"requires {asked.Text(asked.Amount)}{asked.Of}; the most available on any node is "
            + $"{asked.Text(Math.Max(0, asked.Free(nearest)))} of {asked.Text(asked.Total(nearest))} ({ObjectNames.Of(nearest.Node)})";
    }

    private static string MendOf(Asked asked, NodeState nearest, List<NodeState> nodes) =>
        asked.Total(nodes.MaxBy(asked.Total)!) < asked.Amount
            ? $"Lower {asked.Flag}, or add a node with at least {asked.Text(asked.Amount)}{asked.Of}."
            : $"Lower {asked.Flag}, free {asked.Text(asked.Amount - asked.Free(nearest))}{asked.Of} on "
            + $"{ObjectNames.Of(nearest.Node)}, or add a node.";

    private static List<Asked> AskedOf(TaskRequirements task)
    {
        var asked = new List<Asked>();
        if (task.MemoryBytes > 0)
        {
            asked.Add(
                new(task.MemoryBytes, " of memory", "--memory-reservation", Size, n =>
                    n.FreeMemoryBytes, n => n.Node.Description?.Resources?.MemoryBytes ?? 0));
        }
        if (task.NanoCpus > 0)
        {
            asked.Add(
                new(task.NanoCpus, "", "--cpu-reservation", Cpus, n => n.FreeNanoCpus, n => n.Node.Description?.Resources?.NanoCpus ?? 0));
        }
        foreach ((string kind, long count) in task.Generic)
        {
            asked.Add(new(count, "", "--generic-resources", v => $"{v} {kind}", n => n.FreeGeneric(kind), n => TotalGeneric(n.Node, kind)));
        }
        return asked;
    }

    private static long TotalGeneric(Node node, string kind) =>
        (node.Description?.Resources?.Generic ?? []).Sum(g =>
            g.DiscreteResourceSpec?.Kind == kind ? g.DiscreteResourceSpec.Value : g.NamedResourceSpec?.Kind == kind ? 1 : 0);

    /// <summary>An amount of CPU in words.</summary>
    public static string Cpus(long nano)
    {
        string number = (nano / 1e9).ToString("0.###", CultureInfo.InvariantCulture);
        return number == "1" ? "1 CPU" : $"{number} CPUs";
    }

    /// <summary>An amount of memory in words.</summary>
    public static string Size(long sizeBytes) => ByteSizes.Format(sizeBytes).Replace(".0 ", " ", StringComparison.Ordinal);

    private sealed record Asked(
        long Amount, string Of, string Flag, Func<long, string> Text, Func<NodeState, long> Free, Func<NodeState, long> Total);
}
