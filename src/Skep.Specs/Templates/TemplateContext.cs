using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Specs.Templates;

/// <summary>
/// The data for a template: <c>.Service.{ID,Name,Labels}</c>, <c>.Node.{ID,Hostname,Platform.{Architecture,OS}}</c>,
/// <c>.Task.{ID,Name,Slot}</c>. Source: moby/swarmkit template/context.go.
/// </summary>
public sealed class TemplateContext
{
    private static readonly Dictionary<string, Func<IReadOnlyList<string>, string>> NoFunctions = [];

    /// <summary>Creates the data for a task's templates.</summary>
    /// <param name="node">The node, as far as it is known.</param>
    /// <param name="functions">Functions in addition to those that every template has.</param>
    public TemplateContext(
        SwarmTask task, NodeDescription? node, IReadOnlyDictionary<string, Func<IReadOnlyList<string>, string>>? functions = null)
    {
        Functions = functions ?? NoFunctions;
        Root = new(
            ("Service", new TemplateStruct(
                ("ID", task.ServiceId), ("Name", task.ServiceAnnotations?.Name ?? ""), ("Labels", Labels(task)))),
            ("Node", new TemplateStruct(
                ("ID", task.NodeId),
                ("Hostname", node?.Hostname ?? ""),
                ("Platform", new TemplateStruct(("Architecture", node?.Platform?.Architecture ?? ""), ("OS", node?.Platform?.Os ?? ""))))),
            ("Task", new TemplateStruct(
                ("ID", task.Id),
                ("Name", ObjectNames.Of(task)),
                ("Slot", task.Slot == 0 ? task.NodeId : task.Slot.ToString(System.Globalization.CultureInfo.InvariantCulture)))));
    }

    /// <summary>Functions in addition to those that every template has.</summary>
    public IReadOnlyDictionary<string, Func<IReadOnlyList<string>, string>> Functions { get; }

    /// <summary>The initial value of the dot.</summary>
    internal TemplateStruct Root { get; }

    private static Dictionary<string, object> Labels(SwarmTask task) =>
        task.ServiceAnnotations?.Labels.ToDictionary(l => l.Key, l => (object)l.Value) ?? [];
}
