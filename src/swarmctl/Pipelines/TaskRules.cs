using System.CommandLine;
using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Pipelines.Definition;
using Swarmctl.Connection;

namespace Swarmctl.Pipelines;

/// <summary>
/// The rules that Skep 0.4 has changed. A pipeline gets them when it is created or restarted, as flags of its tasks, so one from an
/// earlier release keeps its meaning.
/// </summary>
internal static class TaskRules
{
    public static readonly Option<bool> StrictWindows = new("--strict-windows")
    {
        Description = "Leave records out of windows to which their time does not belong, and let no single outlier close a window",
    };

    public static readonly Option<int> GroupCapacity = new("--group-capacity")
    {
        Description = "Count this many groups, and list the largest (default: only the first in sort order)",
        HelpName = "int",
    };

    /// <summary>The definition with the current rules, unless a node could not run it then.</summary>
    /// <exception cref="UserException">It passes records on, and a node cannot.</exception>
    public static async Task<PipelineDefinition> ChooseAsync(Session s, PipelineDefinition definition, int partitions, CancellationToken ct)
    {
        Node? old = (await s.Control.ListNodesAsync(new(), cancellationToken: ct)).Nodes.FirstOrDefault(
            static n => n.Supports(Feature.Pipelines) && !n.Supports(Feature.StrictPipelines));
        if (old is null)
        {
            return definition.WithCurrentRules(partitions);
        }
        string obstacle = $"node {old.Description.Hostname} runs Skep {SkepMark.VersionOf(old)}";
        if (definition.Passing is not null)
        {
            throw new UserException($"select needs Skep 0.4 on all nodes, and {obstacle}: upgrade it");
        }
        s.Around.Warn($"{definition.Name} counts late records in a later window, and lists the first groups instead of the largest: "
            + $"{obstacle}. After its upgrade, run swarmctl pipeline update --restart");
        return definition;
    }

    public static PipelineDefinition Read(PipelineDefinition definition, ParseResult flags) =>
        definition with { HasStrictWindows = flags.GetValue(StrictWindows), GroupCapacity = Math.Max(0, flags.GetValue(GroupCapacity)) };

    public static PipelineDefinition Read(PipelineDefinition definition, IList<string> arguments) => definition with
    {
        HasStrictWindows = arguments.Contains(StrictWindows.Name),
        GroupCapacity = arguments.FirstOrDefault(IsCapacity) is { } flag
            && int.TryParse(flag.AsSpan(GroupCapacity.Name.Length + 1), CultureInfo.InvariantCulture, out int capacity) ? capacity : 0,
    };

    public static void Write(PipelineDefinition definition, IList<string> arguments)
    {
        arguments.Where(static a => a == StrictWindows.Name || IsCapacity(a)).ToList().ForEach(a => arguments.Remove(a));
        if (definition.HasStrictWindows)
        {
            arguments.Add(StrictWindows.Name);
        }
        if (definition.GroupCapacity > 0)
        {
            arguments.Add(FormattableString.Invariant($"{GroupCapacity.Name}={definition.GroupCapacity}"));
        }
    }

    private static bool IsCapacity(string argument) => argument.StartsWith(GroupCapacity.Name + "=", StringComparison.Ordinal);
}
