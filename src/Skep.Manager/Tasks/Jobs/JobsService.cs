using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Specs;
using Skep.Specs.Schedules;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Jobs;

/// <summary>Starts runs of scheduled jobs on request.</summary>
public sealed class JobsService(ClusterStore store, TimeProvider time) : V1.Jobs.JobsBase
{
    public override async Task<JobRun> Run(RunJobRequest request, ServerCallContext context)
    {
        try
        {
            var run = new JobRun();
            await store.UpdateAsync(tx => { run = Begin(tx, request, time.GetUtcNow()); });
            return run;
        }
        catch (StoreException e)
        {
            throw Refusal.From(e);
        }
    }

    private static JobRun Begin(WriteTransaction tx, RunJobRequest request, DateTimeOffset now)
    {
        Service service = tx.Get<Service>(request.ServiceId)
            ?? throw Refusal.NotFound($"service {UserText.Short(request.ServiceId)} not found");
        string name = service.Spec.Annotations.Name;
        JobSchedule state = JobSchedules.Of(service, JobSchedules.Stored.Find(tx, service.Id), now) ?? throw Refusal.Precondition(
            $"{name} is not a scheduled job: {(service.Spec.IsJob() ? "run it again" : "restart it")} with "
            + $"'swarmctl service update --force {name}'");
        if (state.HasClonedSpecVersion)
        {
            throw Refusal.Precondition($"{name} is suspended in a restored clone: resume it with 'swarmctl service update --force {name}'");
        }
        if (state.Suspended)
        {
            throw Refusal.Precondition($"{name} has no replicas: resume it with 'swarmctl service scale {name}=1'");
        }
        if (state.InProgress() is { } current && !request.Replace)
        {
            throw Refusal.Precondition(
                $"run {current.Number} of {name} is in progress: wait for it, or stop it and start another with "
                + $"'swarmctl service run --replace {name}'");
        }
        JobSchedules.End(state, JobRun.Types.State.Stopped, now);
        JobRun run = JobSchedules.Begin(state, NewTask.JobIterationOf(service) + 1, null, now);
        JobSchedules.Write(tx, service, state);
        return run;
    }
}
