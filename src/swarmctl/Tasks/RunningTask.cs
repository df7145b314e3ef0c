using System.Globalization;
using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Skep.Api;
using Skep.Specs;
using Swarmctl.Connection;

namespace Swarmctl.Tasks;

/// <summary>Finds the running task that a user means: by its id, its name (<c>web.1</c>), or its service's where that has one.</summary>
internal static class RunningTask
{
    private const int Listed = 5;

    /// <param name="orStarting">Whether a container that is not healthy yet counts if no task runs.</param>
    public static async Task<SwarmTask> FindAsync(Session s, string input, CancellationToken ct, bool orStarting = false)
    {
        if (input.Length == 0)
        {
            throw new UserException("task name or ID is empty");
        }

        ListTasksRequest.Types.Filters[] ways =
        [
            new() { IdPrefixes = { input } }, new() { Names = { input } }, new() { NamePrefixes = { input + "." } },
        ];
        foreach (ListTasksRequest.Types.Filters way in ways)
        {
            way.DesiredStates.Add(TaskState.Running);
            RepeatedField<SwarmTask> found = (await s.Control.ListTasksAsync(new() { Filters = way }, cancellationToken: ct)).Tasks;
            List<SwarmTask> running = [.. found.Where(static t => t.Status?.State == TaskState.Running)];
            if (running.Count == 0 && orStarting)
            {
                running.AddRange(found.Where(ConnectableTasks.AwaitsHealthCheck));
            }
            else if (running.Count > 1)
            {
                // A lost task keeps its slot until its replacement has a node.
                DownNodes down = await DownNodes.ReadAsync(s, ct);
                running = running.TrueForAll(down.IsLost) ? running : running.FindAll(down.IsRunning);
            }

            if (running.Count > 1)
            {
                string names = string.Join(", ", running.Select(NameOf).Order(StringComparer.Ordinal).Take(Listed));
                throw new UserException(
                    $"{input} matches {running.Count} running tasks: specify one of {names}{(running.Count > Listed ? ", …" : "")}");
            }

            if (running.Count == 1)
            {
                return running[0];
            }
        }

        // The error reports the state of a task that is not running: a service's newest, or the one that 'task inspect' finds.
        var ofService = new ListTasksRequest { Filters = new() { NamePrefixes = { input + "." } } };
        ListTasksResponse others = await s.Control.ListTasksAsync(ofService, cancellationToken: ct);
        SwarmTask other = others.Tasks.MaxBy(static t => t.Meta?.CreatedAt) ?? await s.TaskAsync(input, ct);
        throw new UserException(
            $"task {input} is not running: it is {WireNames.Of(other.Status?.State ?? default)}; see 'swarmctl task why {other.Id}'");
    }

    private static string NameOf(SwarmTask task) =>
        $"{task.ServiceAnnotations?.Name}.{(task.Slot > 0 ? task.Slot.ToString(CultureInfo.InvariantCulture) : task.NodeId)}";
}
