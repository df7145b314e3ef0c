using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Swarmctl.Connection;

namespace Swarmctl.Tasks;

/// <summary>
/// The task that a name such as <c>web</c> or <c>web.1</c> stands for, across updates and restarts. An id stays with its task.
/// </summary>
/// <param name="name">What the user wrote.</param>
/// <param name="first">The task that it stood for then.</param>
internal sealed class FollowedTask(Session s, string name, SwarmTask first)
{
    private static readonly TimeSpan ReplacementTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly bool _isId = first.Id.StartsWith(name, StringComparison.Ordinal) && first.ServiceAnnotations?.Name != name;
    private SwarmTask _current = first;

    /// <summary>The id of the task that runs at this moment. Waits while a task is being replaced.</summary>
    /// <exception cref="UserException">No replacement runs in time.</exception>
    public async Task<string> IdAsync(CancellationToken ct)
    {
        SwarmTask known = Volatile.Read(ref _current);
        if (_isId || await RunsAsync(known.Id, ct))
        {
            return known.Id;
        }
        SwarmTask next = await ReplacementAsync(known, ct);
        if (Interlocked.Exchange(ref _current, next).Id != next.Id)
        {
            s.Errors.WriteLine($"{ObjectNames.ServiceAndSlot(known)} was replaced; new connections go to task {next.Id}");
        }
        return next.Id;
    }

    private static bool Runs(SwarmTask task) => task is { DesiredState: TaskState.Running, Status.State: TaskState.Running };

    private async Task<bool> RunsAsync(string id, CancellationToken ct)
    {
        try
        {
            return Runs((await s.Control.GetTaskAsync(new() { TaskId = id }, cancellationToken: ct)).Task);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return false;
        }
    }

    private async Task<SwarmTask> ReplacementAsync(SwarmTask former, CancellationToken ct)
    {
        var request = new ListTasksRequest { Filters = new() { ServiceIds = { former.ServiceId }, DesiredStates = { TaskState.Running } } };
        long start = s.Time.GetTimestamp();
        while (true)
        {
            try
            {
                // The same slot comes first, since the service may have more replicas by now. The name also finds a re-created service.
                ListTasksResponse listed = await s.Control.ListTasksAsync(request, cancellationToken: ct);
                return listed.Tasks.FirstOrDefault(t => Runs(t) && t.Slot == former.Slot && (t.Slot > 0 || t.NodeId == former.NodeId))
                    ?? await RunningTask.FindAsync(s, name, ct);
            }
            catch (UserException e)
            {
                if (s.Time.GetElapsedTime(start) > ReplacementTimeout)
                {
                    throw new UserException($"{name} got no new task within {ReplacementTimeout.TotalSeconds:0} s: {e.Message}");
                }
            }
            await Task.Delay(Pause, s.Time, ct);
        }
    }
}
