using System.Text.RegularExpressions;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Spectre.Console;
using Swarmctl.Connection;
using Swarmctl.Output;
using StepState = Skep.V1.DeploymentStep.Types.State;

namespace Swarmctl.Stacks;

/// <summary>Follows a deployment until it ends: one live line for each service on a terminal, otherwise one line for each change.</summary>
internal static partial class DeploymentProgress
{
    /// <summary>How long the managers may be unavailable, while they elect a leader or restart.</summary>
    public static readonly TimeSpan OutageTimeout = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(15);

    /// <summary>The stack once the deployment has succeeded or failed.</summary>
    /// <exception cref="UserException">The deployment was replaced or removed, or the managers stayed unavailable.</exception>
    public static Task<GetStackResponse> FollowAsync(Session s, string name, Deployment started, bool isSilent, CancellationToken ct)
    {
        if (isSilent || !s.Around.IsTerminal())
        {
            Dictionary<string, string> written = [];
            TextWriter output = isSilent ? TextWriter.Null : s.Output;
            return PollAsync(s, name, started, deployment => WriteChanges(output, deployment.Steps, written, Describe), ct);
        }
        return AnsiConsole.Live(new Text("")).StartAsync(live => PollAsync(
            s, name, started, deployment => live.UpdateTarget(Render(deployment, Math.Max(5, AnsiConsole.Profile.Height - 3))), ct));
    }

    /// <summary>The state of a step, and what it waits for or why it failed.</summary>
    public static string Describe(DeploymentStep step)
    {
        string state = step switch
        {
            { State: StepState.Applied } => "deploying",
            { State: StepState.Done, Action: PlannedObject.Types.Action.Remove } => "removed",
            _ => WireNames.Of(step.State).ToLowerInvariant(),
        };
        if (step.Message.Length == 0 || step.Message == state)
        {
            return state;
        }
        return OneLine.Of(step.State == StepState.Waiting ? step.Message : $"{state}: {step.Message}");
    }

    private static async Task<GetStackResponse> PollAsync(
        Session s, string name, Deployment started, Action<Deployment> show, CancellationToken ct)
    {
        s.Connection.Retries = true;
        using var timer = new PeriodicTimer(Interval, s.Time);
        DateTimeOffset responded = s.Now;
        show(started);
        while (true)
        {
            (GetStackResponse? stack, string whyNot) = await ReadAsync(s, name, started, ct);
            if (stack is not null)
            {
                responded = s.Now;
                show(stack.Deployment);
                await s.Output.FlushAsync(ct);
                if (stack.Deployment.State != Deployment.Types.State.Running)
                {
                    return stack;
                }
            }
            else if (s.Now - responded >= OutageTimeout)
            {
                throw new UserException(
                    $"the state of the deployment is unknown: {whyNot}. It continues as long as the managers have a leader; to check: "
                    + $"swarmctl stack why {name}");
            }
            await timer.WaitForNextTickAsync(ct);
        }
    }

    // No stack if another attempt may succeed.
    private static async Task<(GetStackResponse? Stack, string WhyNot)> ReadAsync(
        Session s, string name, Deployment started, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(CallTimeout, s.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            GetStackResponse stack = await StackCalls.CallAsync(s, c => c.GetAsync(new() { Name = name }, cancellationToken: either.Token));
            return stack.Deployment switch
            {
                null => throw Removed(),
                var same when same.Number == started.Number && Equals(same.StartedAt, started.StartedAt) => (stack, ""),

                // A manager without a leader responds from its own copy of the store.
                var old when old.Number < started.Number && old.StartedAt <= started.StartedAt => (null, "the manager's state is stale"),
                var later => throw new UserException(
                    $"deployment {started.Number} of stack {name} was replaced by deployment {later.Number}; to see its state: "
                    + $"swarmctl stack why {name}"),
            };
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            throw Removed();
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Cancelled)
        {
            string? why = ControlConnection.WhyUnreachable(e, s.Connection.Socket);
            return (null, why is null ? e.Status.Detail : $"cannot connect to the manager: {why}");
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return (null, "the manager does not respond");
        }

        UserException Removed() => new($"stack {name} was removed during its deployment");
    }

    /// <summary>Writes a line for each step whose description differs from the one that was written last.</summary>
    public static void WriteChanges(
        TextWriter output, IEnumerable<DeploymentStep> steps, Dictionary<string, string> written, Func<DeploymentStep, string> describe)
    {
        foreach (DeploymentStep step in steps)
        {
            string text = OneLine.Of(describe(step));
            string withoutAges = Ages().Replace(text, "");
            if (written.GetValueOrDefault(step.Service) != withoutAges)
            {
                written[step.Service] = withoutAges;
                output.WriteLine($"{step.Service}: {text}");
            }
        }
    }

    // A message such as "starting it for 1m5s" would otherwise be a change in every second.
    [GeneratedRegex(@"\b(a moment|(\d+[hms])+)\b")]
    private static partial Regex Ages();

    private static Grid Render(Deployment deployment, int maxRows)
    {
        Grid grid = new Grid().AddColumn(new GridColumn().NoWrap()).AddColumn();

        // If the screen is too small, it shows the services that need attention.
        IEnumerable<DeploymentStep> shown = deployment.Steps.Count <= maxRows ? deployment.Steps : deployment.Steps
            .OrderBy(static step => step.State switch { StepState.Failed => 0, StepState.Applied => 1, StepState.Done => 3, _ => 2 })
            .Take(maxRows - 1);
        foreach (DeploymentStep step in shown)
        {
            Style style = step.State switch { StepState.Done => new(Color.Green), StepState.Failed => new(Color.Red), _ => Style.Plain };
            grid.AddRow(new Text(step.Service), new Text(Describe(step), style));
        }
        string total = $"{deployment.Steps.Count(static step => step.State == StepState.Done)} of {deployment.Steps.Count} done";
        return deployment.Steps.Count <= maxRows ? grid : grid.AddRow(new Text("…"), new Text(total));
    }
}
