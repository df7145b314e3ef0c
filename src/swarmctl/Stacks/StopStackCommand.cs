using System.CommandLine;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Services;
using StepState = Skep.V1.DeploymentStep.Types.State;

namespace Swarmctl.Stacks;

/// <summary><c>stack stop</c> and <c>stack start</c>. The leader carries them out, and the commands only follow.</summary>
internal static class StopStackCommand
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(5);

    private static readonly Option<bool> Force = new("--force") { Description = "Stop even if data is deleted with the tasks" };
    private static readonly Option<bool> Detach = new("--detach", "-d") { Description = "Return at once, instead of waiting" };
    private static readonly Option<string> Timeout = CommonFlags.Text("--timeout", "How long to wait (default 5m)", "duration");

    public static Command Stop() => CommandFactory.Make(
        "stop", "Stop the tasks and schedules of a stack. Its services, settings and volumes stay", StopAsync,
        [ComposeFlags.Name, .. ComposeFlags.ForName, Force, Detach, Timeout]);

    public static Command Start() => CommandFactory.Make(
        "start", "Start a stopped stack in the order of its dependencies; jobs do not run again", StartAsync,
        [ComposeFlags.Name, .. ComposeFlags.ForName, Detach, Timeout]);

    private static Task StopAsync(Session s, CancellationToken ct)
    {
        var request = new StopStackRequest { Name = ComposeFlags.NameOf(s), Force = s.Flags.GetValue(Force) };
        return RunAsync(s, request.Name, isStart: false, client => client.StopAsync(request, cancellationToken: ct), ct);
    }

    private static Task StartAsync(Session s, CancellationToken ct)
    {
        var request = new GetStackRequest { Name = ComposeFlags.NameOf(s) };
        return RunAsync(s, request.Name, isStart: true, client => client.StartAsync(request, cancellationToken: ct), ct);
    }

    private static async Task RunAsync(
        Session s,
        string name,
        bool isStart,
        Func<Skep.V1.Stacks.StacksClient, AsyncUnaryCall<StopStackResponse>> call,
        CancellationToken ct)
    {
        TimeSpan timeout = s.Has(Timeout) ? FollowFlags.PositiveTime(s, Timeout) : DefaultTimeout;
        StopStackResponse response = await StackCalls.CallNewAsync(s, call);
        response.Warnings.ToList().ForEach(warning => s.Around.Warn(OneLine.Of(warning)));
        TextWriter output = s.Json ? TextWriter.Null : s.Output;
        if (s.Flags.GetValue(Detach))
        {
            output.WriteLine($"Stack {name} is {(isStart ? "starting" : "stopping")}; to see its state: swarmctl stack why {name}");
        }
        else
        {
            await FollowAsync(s, name, isStart, timeout, output, ct);
            output.WriteLine($"Stack {name} is {(isStart ? "running" : "stopped")}.");
        }
        if (s.Json)
        {
            s.WriteJson(response);
        }
    }

    private static async Task FollowAsync(Session s, string name, bool isStart, TimeSpan timeout, TextWriter output, CancellationToken ct)
    {
        s.Connection.Retries = true;
        using var timer = new PeriodicTimer(Interval, s.Time);
        Dictionary<string, string> written = [];
        for (DateTimeOffset began = s.Now; ; await timer.WaitForNextTickAsync(ct))
        {
            GetStackResponse stack;
            try
            {
                stack = await StackCalls.CallAsync(s, c => c.GetAsync(new() { Name = name }, cancellationToken: ct));
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.Unavailable or StatusCode.Internal && s.Now - began < timeout)
            {
                // The manager may be restarting, and the leader continues meanwhile.
                continue;
            }
            if (stack.Pending.Count == 0 && WasUndone(stack, isStart))
            {
                throw new UserException($"someone else has {(isStart ? "stopped" : "started")} stack {name} meanwhile");
            }
            List<DeploymentStep> open = [.. stack.Pending.Where(static step => step.State != StepState.Skipped)];
            IEnumerable<ServiceRow> unready = isStart ? stack.Services.Where(static row => !HasStarted(row)) : [];
            open.AddRange(unready.ExceptBy(open.ConvertAll(static step => step.Service), static row => row.Name)
                .Select(static row => new DeploymentStep { Service = row.Name, Message = row.Reason?.Summary ?? "starting" }));
            if (open.Count == 0)
            {
                stack.Pending.ToList().ForEach(lost => s.Around.Warn(OneLine.Of(lost.Message)));
                return;
            }
            DeploymentProgress.WriteChanges(
                output, open.Where(static step => step.Message.Length > 0), written, static step => step.Message);
            await output.FlushAsync(ct);
            if (s.Now - began >= timeout)
            {
                throw new UserException(OneLine.Of(
                    $"{open[0].Service} has not {(isStart ? "started" : "stopped")} after {GoDuration.Format(timeout)}: {open[0].Message}. "
                    + $"The managers continue; see swarmctl stack why {name}"));
            }
        }
    }

    // An update may wait for a promotion.
    private static bool HasStarted(ServiceRow row) => WhyStackCommand.IsReady(row)
        || (row.State is ServiceRow.Types.State.Updating or ServiceRow.Types.State.Paused && row.RunningTasks >= row.WantedTasks);

    // The counts of a row can be a moment older than the pending steps.
    private static bool WasUndone(GetStackResponse stack, bool isStart) => isStart
        ? stack.Services.Any(IsMarked)
        : stack.Services.Any(static row => row.RunningTasks > 0 && !IsMarked(row) && !row.Mode.Contains("job", StringComparison.Ordinal));

    private static bool IsMarked(ServiceRow row) => row.Labels.ContainsKey(Skep.Specs.Labels.SkepLabels.Stopped.Name);
}
