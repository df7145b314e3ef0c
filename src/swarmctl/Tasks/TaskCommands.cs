using System.CommandLine;
using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Skep.Api;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Why;

namespace Swarmctl.Tasks;

/// <summary><c>swarmctl task …</c></summary>
internal static class TaskCommands
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("task ID");
    private static readonly Option<bool> Quiet = CommonFlags.Quiet("Only display IDs");
    private static readonly Option<bool> AllTasks = CommonFlags.AllTasks();
    private static readonly FilterFlag Filter = new("desired-state", "id", "label", "name", "node", "service");

    public static Command All(Command logs) => CommandFactory.Group(
        "task", "Inspect tasks, and read their logs",
        CopyCommand.Make(),
        CommandFactory.Make("inspect", "Inspect a task", InspectAsync, Words),
        logs,
        CommandFactory.Make("ls", "List tasks", ListAsync, AllTasks, Filter, Quiet),
        RemoveCommand.Make("Remove a task", Words, "task ID missing", RemoveAsync),
        CommandFactory.Make("why", "Explain what a task is waiting for, and how to fix it", WhyCommands.TaskAsync(Words), Words));

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        Filters filters = Filter.Read(s);
        bool all = s.Flags.GetValue(AllTasks) || filters.Of("desired-state").Any();
        IEnumerable<SwarmTask> tasks = (await TaskQuery.FindAsync(s, filters, new(), ct))
            .Where(t => all || TaskTable.IsToRun(t))
            .OrderBy(t => t.Id, StringComparer.Ordinal);
        if (s.Json)
        {
            s.WriteJson(tasks);
            return;
        }
        if (s.Flags.GetValue(Quiet))
        {
            tasks.ToList().ForEach(t => s.Output.WriteLine(t.Id));
            return;
        }
        await s.Names.LearnNodesAsync(ct);
        DownNodes down = await DownNodes.ReadAsync(s, ct);
        TabText table = TabText.ForList().Header("ID", "Service", "Desired State", "Last State", "Node");
        foreach (SwarmTask task in tasks)
        {
            string? framework = FrameworkTasks.FrameworkOf(task);
            string service = (s.Names.KeepsIds ? framework ?? task.ServiceId : task.ServiceAnnotations?.Name)
                + (task.Slot > 0 ? $".{task.Slot}" : $".{task.NodeId}") + (framework is null ? "" : " (framework)");
            table.Line(string.Join(
                '\t',
                task.Id,
                service,
                WireNames.Of(task.DesiredState),
                TaskTable.LastState(task, down, s.Now),
                await s.Names.NodeAsync(task.NodeId, ct)));
        }
        s.Output.Write(table);
    }

    private static async Task InspectAsync(Session s, CancellationToken ct)
    {
        SwarmTask task = await s.TaskAsync(s.One(Words, "task ID missing"), ct);
        if (s.Json)
        {
            s.WriteJson(task);
            return;
        }
        RepeatedField<SwarmTask> siblings = task.ServiceId.Length == 0 ? [] : (await s.Control.ListTasksAsync(
            new() { Filters = new() { ServiceIds = { task.ServiceId } } }, cancellationToken: ct)).Tasks;
        List<SwarmTask> parents = [.. siblings.Where(t => t.Slot == task.Slot && (task.Slot != 0 || t.NodeId == task.NodeId))];
        s.Output.Write(TaskSummary.Of(
            task,
            await s.Names.ServiceAsync(task.ServiceId, ct),
            await s.Names.NodeAsync(task.NodeId, ct)));
        if (parents.Count > 0)
        {
            s.Output.WriteLine("\n===> Task Parents");
            await TaskTable.WriteAsync(s, parents, all: true, ct);
        }
    }

    private static async Task<string> RemoveAsync(Session s, string name, CancellationToken ct)
    {
        SwarmTask task = await s.TaskAsync(name, ct);
        await s.Control.RemoveTaskAsync(new() { TaskId = task.Id }, cancellationToken: ct);
        return task.Id;
    }
}
