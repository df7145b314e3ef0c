using System.CommandLine;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;
using State = Skep.V1.JobRun.Types.State;

namespace Swarmctl.Services;

/// <summary><c>swarmctl service run</c></summary>
internal static class RunCommand
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    // Meanwhile the managers may elect a new leader or restart.
    private static readonly TimeSpan OutageTimeout = TimeSpan.FromSeconds(30);

    private static readonly Argument<string[]> Words = CommandFactory.Words("service ID");
    private static readonly Option<bool> Replace = new("--replace") { Description = "stop a run that is in progress first" };
    private static readonly Option<bool> Detach = FollowFlags.DetachUntil("the run has ended, and fails unless it is complete");

    public static Command Make() =>
        CommandFactory.Make("run", "Start a run of a scheduled job now", RunAsync, Words, Detach, Replace, FollowFlags.Timeout);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        TimeSpan? wait = FollowFlags.Read(s, Detach);
        Service service = await s.ServiceAsync(s.One(Words, "service ID missing"), ct);
        JobRun run = await StartAsync(s, service.Id, ct);
        string subject = $"run {run.Number} of {service.Spec.Annotations.Name}";
        if (!s.Json)
        {
            s.Output.WriteLine($"Started {subject}");
            await s.Output.FlushAsync(ct);
        }
        if (wait is { } timeout)
        {
            using var limit = new CancellationTokenSource(timeout, s.Time);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
            try
            {
                run = await WaitAsync(s, service, run, both.Token);
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                s.Fail($"{subject} has not ended after {GoDuration.Format(timeout)}, and continues");
            }
        }
        if (s.Json)
        {
            s.WriteJson(run);
        }
        else if (run.State == State.Complete)
        {
            s.Output.WriteLine($"Completed {subject}");
        }
        if (run.State is State.Failed or State.Stopped)
        {
            s.Fail(run.State == State.Failed ? $"{subject} failed: {OneLine.Of(run.Error)}" : $"{subject} was stopped");
        }
    }

    private static async Task<JobRun> StartAsync(Session s, string serviceId, CancellationToken ct)
    {
        try
        {
            return await new Jobs.JobsClient(s.Connection.Invoker)
                .RunAsync(new() { ServiceId = serviceId, Replace = s.Flags.GetValue(Replace) }, cancellationToken: ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException(ScheduleText.Unsupported);
        }
    }

    private static async Task<JobRun> WaitAsync(Session s, Service service, JobRun run, CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Interval, s.Time);
        DateTimeOffset responded = s.Now;
        while (run.State == State.Running && await timer.WaitForNextTickAsync(ct))
        {
            try
            {
                run = (await ScheduleText.ReadAsync(s, service, ct))?.Runs.FirstOrDefault(r => r.Number == run.Number)
                    ?? throw new UserException($"the result of run {run.Number} is unknown: the job or its schedule was removed");
                responded = s.Now;
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable && s.Now - responded < OutageTimeout)
            {
                // The next leader knows the run.
            }
        }
        return run;
    }
}
