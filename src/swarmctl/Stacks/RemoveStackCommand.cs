using System.CommandLine;
using System.Text.Json;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Services;
using Swarmctl.Tasks;

namespace Swarmctl.Stacks;

/// <summary><c>stack rm</c>. Volumes are deleted only with <c>--volumes</c>.</summary>
internal static class RemoveStackCommand
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SlowStop = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(5);

    private static readonly Argument<string[]> Names = CommandFactory.Words("STACK...");
    private static readonly Option<bool> Detach = FollowFlags.DetachUntil("the tasks have stopped").Alias("-d");
    private static readonly Option<bool> WithVolumes = new("--volumes")
    {
        Description = "Wait until the tasks have stopped, then delete the stack's volumes and their data",
    };
    private static readonly Option<string> Timeout = CommonFlags.Text(
        "--timeout", "With --volumes or --detach=false: how long to wait for the tasks to stop (default 5m)", "duration");

    public static Command Make() => CommandFactory.Make(
        "remove", "Remove stacks with their services, networks, secrets and configs. Volumes stay", RunAsync,
        [Names, WithVolumes, Detach, Timeout, .. ComposeFlags.ForName]).Alias("rm", "down");

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        TimeSpan? timeout = ReadTimeout(s);
        string[] names = s.Flags.GetValue(Names) is { Length: > 0 } given
            ? [.. given.Select(name => ComposeFlags.NameOf(s, name))]
            : [ComposeFlags.NameOf(s, null)];
        List<Removal> removals = [];
        await s.EachAsync(names, name => RemoveAsync(s, name, timeout, removals, ct));
        if (s.Json)
        {
            s.WriteJsonList(removals, WriteJson);
        }
    }

    // Null if the command does not wait.
    private static TimeSpan? ReadTimeout(Session s)
    {
        bool waits = s.Flags.GetValue(WithVolumes) || !s.Flags.GetValue(Detach);
        if (!s.Has(Timeout))
        {
            return waits ? DefaultTimeout : null;
        }
        return waits
            ? FollowFlags.PositiveTime(s, Timeout)
            : throw new UserException("--timeout requires --volumes or --detach=false: without them, the command does not wait");
    }

    private static async Task RemoveAsync(Session s, string name, TimeSpan? timeout, List<Removal> removals, CancellationToken ct)
    {
        TextWriter output = s.Json ? TextWriter.Null : s.Output;
        List<Service> services = timeout is null ? [] : await StackCalls.ServicesAsync(s, name, ct);
        RemoveStackResponse response = await StackCalls.CallAsync(s, c => c.RemoveAsync(new() { Name = name }, cancellationToken: ct));
        var removal = new Removal(name, response, []);
        removals.Add(removal);
        foreach (PlannedObject removed in response.Removed)
        {
            output.WriteLine($"Removed {removed.Kind} {OneLine.Of(removed.Plan.Name)}");
        }
        await output.FlushAsync(ct);
        response.Warnings.ToList().ForEach(warning => s.Around.Warn(OneLine.Of(warning)));
        List<string> left = [.. response.Volumes];
        bool hasBegunDeleting = false;
        try
        {
            if (timeout is { } limit && services.Count > 0)
            {
                await WaitForTasksAsync(s, name, services, limit, ct);
            }
            await s.EachAsync(s.Flags.GetValue(WithVolumes) ? response.Volumes : [], async volume =>
            {
                hasBegunDeleting = true;
                if (await DeleteVolumeAsync(s, volume, ct))
                {
                    removal.DeletedVolumes.Add(volume);
                    output.WriteLine($"Removed volume {OneLine.Of(volume)}");
                }
                left.Remove(volume);
            });
        }
        finally
        {
            if (string.Join(' ', left) is { Length: > 0 } kept)
            {
                // A deletion that has failed may have deleted the copies on some nodes.
                string outcome = hasBegunDeleting
                    ? "Some volumes were not deleted, or only on some nodes. To delete the rest"
                    : "Volumes are kept. To delete them and their data";
                output.WriteLine(OneLine.Of($"{outcome}: swarmctl volume rm {kept}"));
            }
        }

        // Only its services say which volumes may be deleted unasked.
        if (s.Flags.GetValue(WithVolumes) && services.Count == 0 && response.LeftVolumes.Count > 0)
        {
            throw new UserException(OneLine.Of(
                $"stack {name} has no services any more, so its volumes were not deleted. To delete them and their data: swarmctl "
                + $"volume rm {string.Join(' ', response.LeftVolumes)}"));
        }
    }

    private static async Task WaitForTasksAsync(Session s, string name, List<Service> services, TimeSpan timeout, CancellationToken ct)
    {
        var request = new ListTasksRequest { Filters = new() { ServiceIds = { services.Select(static x => x.Id) } } };
        DownNodes down = await DownNodes.ReadAsync(s, ct);
        using var timer = new PeriodicTimer(Interval, s.Time);
        DateTimeOffset began = s.Now;
        bool hasWarned = false;
        while ((await s.Control.ListTasksAsync(request, cancellationToken: ct)).Tasks.FirstOrDefault(IsStopping) is { } task)
        {
            if (s.Now - began >= timeout)
            {
                throw new UserException(
                    $"stack {name} was removed, but task {ObjectNames.ServiceAndSlot(task)} has not stopped after "
                    + $"{GoDuration.Format(timeout)}");
            }
            if (!hasWarned && s.Now - began >= SlowStop)
            {
                hasWarned = true;
                s.Around.Warn($"task {ObjectNames.ServiceAndSlot(task)} has not stopped yet; waiting up to {GoDuration.Format(timeout)}");
            }
            await timer.WaitForNextTickAsync(ct);
        }

        bool IsStopping(SwarmTask task) => task.NodeId.Length > 0 && task.Status?.State <= TaskState.Running && down.NodeOf(task) is null;
    }

    private static async Task<bool> DeleteVolumeAsync(Session s, string volume, CancellationToken ct)
    {
        try
        {
            await new Skep.V1.Volumes.VolumesClient(s.Connection.Invoker).RemoveAsync(new() { Name = volume }, cancellationToken: ct);
            return true;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            s.Around.Warn(OneLine.Of(
                $"volume {volume} was not deleted: no volume of this name is pinned to a node. See swarmctl volume ls, or run "
                + $"docker volume rm {volume} on the nodes that have it"));
            return false;
        }
    }

    private static void WriteJson(Utf8JsonWriter json, Removal removal)
    {
        json.WriteString("name", removal.Name);
        json.WritePropertyName("removed");
        json.WriteRawValue(JsonText.Of(removal.Response.Removed));
        WriteList("kept_volumes", removal.Response.Volumes.Except(removal.DeletedVolumes).Concat(removal.Response.LeftVolumes));
        WriteList("deleted_volumes", removal.DeletedVolumes);

        void WriteList(string name, IEnumerable<string> values)
        {
            json.WriteStartArray(name);
            values.ToList().ForEach(value => json.WriteStringValue(value));
            json.WriteEndArray();
        }
    }

    private sealed record Removal(string Name, RemoveStackResponse Response, List<string> DeletedVolumes);
}
