using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Specs;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Tasks;

namespace Swarmctl.Services;

/// <summary>The running and desired tasks of services as text: <c>2/3</c>, <c>global 2/3</c>, or <c>2/3 (1 lost)</c>.</summary>
internal static class ServiceCount
{
    /// <summary>The counts by service ID. Docker Swarm and released managers do not count, so their tasks are fetched.</summary>
    public static async Task<Dictionary<string, string>> ReadAsync(Session s, IReadOnlyList<Service> services, CancellationToken ct)
    {
        string only = services is [var one] ? one.Id : "";
        Func<Service, TaskCounts> countsOf;
        try
        {
            var counts = (await new Lists.ListsClient(s.Connection.Invoker)
                .CountsAsync(new() { ServiceId = only }, cancellationToken: ct)).Services.ToDictionary(c => c.ServiceId);
            countsOf = service => counts.GetValueOrDefault(service.Id) ?? new();
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            var request = new ListTasksRequest { Filters = only.Length == 0 ? null : new() { ServiceIds = { only } } };
            ILookup<string, SwarmTask> tasks =
                (await s.Control.ListTasksAsync(request, cancellationToken: ct)).Tasks.ToLookup(t => t.ServiceId);
            DownNodes down = await DownNodes.ReadAsync(s, ct);
            countsOf = service => TaskCounting.Of(service, tasks[service.Id], down.NodeOf);
        }
        return services.ToDictionary(x => x.Id, x => countsOf(x) switch
        {
            { Schedule: { } schedule } count => $"{count.RunningTasks}/{count.DesiredTasks} ({ScheduleText.Brief(schedule, s.Now)})",
            var count when HidesFailure(x.Spec, count) => $"{Text(x.Spec, count)} (failing)",
            var count => Text(x.Spec, count),
        });
    }

    /// <summary>The count of a service whose tasks have been fetched.</summary>
    public static string Of(Service service, IEnumerable<SwarmTask> tasks, DownNodes down) =>
        Text(service.Spec, TaskCounting.Of(service, tasks, down.NodeOf));

    // All tasks count as running although their engine does not respond, their containers differ, or their requests fail.
    private static bool HidesFailure(ServiceSpec spec, TaskCounts count) =>
        count is { State: ServiceRow.Types.State.Failing, RunningTasks: > 0 } && count.RunningTasks >= count.DesiredTasks && !spec.IsJob();

    private static string Text(ServiceSpec? spec, TaskCounts counts) => spec?.ModeCase switch
    {
        not null when spec.IsStopped() => $"{counts.RunningTasks}/0 (stopped)",
        ServiceSpec.ModeOneofCase.Replicated => $"{counts.RunningTasks}/{spec.Replicated.Replicas}",
        ServiceSpec.ModeOneofCase.Global => $"global {counts.RunningTasks}/{counts.Nodes}",
        ServiceSpec.ModeOneofCase.ReplicatedJob => $"{counts.RunningTasks}/{spec.ReplicatedJob.MaxConcurrent} "
            + $"(job of {spec.ReplicatedJob.TotalCompletions}), {counts.CompletedTasks} completed",
        ServiceSpec.ModeOneofCase.GlobalJob => $"global job {counts.RunningTasks}/{counts.Nodes}, {counts.CompletedTasks} completed",
        _ => "",
    } + (counts.LostTasks, counts.Crashes) switch
    {
        (0, 0) => "",
        (var lost, 0) => $" ({lost} lost)",
        (0, var crashes) => $" (unstable: {crashes} crashes)",
        var (lost, crashes) => $" ({lost} lost, unstable: {crashes} crashes)",
    };
}
