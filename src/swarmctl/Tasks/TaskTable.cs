using Docker.Swarmkit.V1;
using Skep.Api;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Tasks;

/// <summary>Tasks in the form of <c>service inspect</c> and <c>node inspect</c>: by slot, the newest first.</summary>
internal static class TaskTable
{
    public static async Task WriteAsync(Session s, IEnumerable<SwarmTask> tasks, bool all, CancellationToken ct)
    {
        await s.Names.LearnNodesAsync(ct);
        DownNodes down = await DownNodes.ReadAsync(s, ct);
        var table = new TabText(4, 4);
        table.Header("Task ID", "Service", "Slot", "Image", "Desired State", "Last State", "Node");
        foreach (SwarmTask task in tasks.OrderBy(t => t.Slot).ThenByDescending(t => t.Meta?.CreatedAt?.ToDateTimeOffset()))
        {
            if (all || IsToRun(task))
            {
                table.Line(string.Join(
                    '\t',
                    task.Id,
                    task.ServiceAnnotations?.Name,
                    task.Slot,
                    RuntimeText.Image(task.Spec),
                    WireNames.Of(task.DesiredState),
                    LastState(task, down, s.Now),
                    await s.Names.NodeAsync(task.NodeId, ct)));
            }
        }
        s.Output.Write(table);
    }

    /// <summary>Whether a task should run, or is to complete and has not ended yet.</summary>
    public static bool IsToRun(SwarmTask task) =>
        task.DesiredState <= TaskState.Running
            || (task.DesiredState == TaskState.Complete && task.Status?.State is null or < TaskState.Complete);

    public static string LastState(SwarmTask task, DownNodes down, DateTimeOffset now) => down.IsLost(task)
        ? LostTasks.StateName
        : $"{WireNames.Of(task.Status?.State ?? default)} {HumanTime.Ago(task.Status?.Timestamp, now)}";
}
