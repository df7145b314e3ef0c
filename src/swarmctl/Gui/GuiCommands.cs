using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Gui;

/// <summary><c>swarmctl gui …</c>: GUI applications that run in the cluster, with their windows on the user's own screen.</summary>
internal static class GuiCommands
{
    public const string Name = "gui";

    public static Command All() => CommandFactory.Group(
        Name, "Run GUI applications in the cluster and show their windows locally",
        AttachCommand.Make(),
        CommandFactory.Make("ls", "List GUI services and their viewers", ListAsync),
        RunCommand.Make());

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        List<Service> services =
        [
            .. (await s.Control.ListServicesAsync(
                    new() { Filters = new() { Labels = { [SkepLabels.Gui.Name] = "" } } }, cancellationToken: ct))
                .Services.OrderBy(static x => x.Spec.Annotations.Name, StringComparer.Ordinal),
        ];
        var asked = new ListTasksRequest { Filters = new() { DesiredStates = { TaskState.Running } } };
        asked.Filters.ServiceIds.AddRange(services.Select(static x => x.Id));
        List<SwarmTask> tasks = services.Count == 0 ? []
            : [.. (await s.Control.ListTasksAsync(asked, cancellationToken: ct)).Tasks];
        ILookup<string, Viewer> viewers = (await new TaskConnections.TaskConnectionsClient(s.Connection.Invoker)
                .ListViewersAsync(new(), cancellationToken: ct)).Viewers.ToLookup(static v => v.TaskId);
        if (s.Json)
        {
            s.WriteJson(tasks.SelectMany(t => viewers[t.Id]));
            return;
        }
        TabText table = TabText.ForList().Header("Task", "Name", "State", "Node", "Viewer");
        foreach (SwarmTask task in tasks.OrderBy(static t => (t.ServiceAnnotations?.Name, t.Slot)))
        {
            string looking = string.Join(", ", viewers[task.Id].Select(v => $"{v.Name} ({HumanTime.Ago(v.Since, s.Now)})"));
            table.Line(string.Join(
                '\t',
                task.Id,
                ObjectNames.ServiceAndSlot(task),
                WireNames.Of(task.Status?.State ?? default),
                await s.Names.NodeAsync(task.NodeId, ct),
                looking));
        }
        s.Output.Write(table);
    }
}
