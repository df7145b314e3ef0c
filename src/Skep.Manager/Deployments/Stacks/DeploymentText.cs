using Skep.Api;
using Skep.V1;
using StepState = Skep.V1.DeploymentStep.Types.State;

namespace Skep.Manager.Stacks;

/// <summary>Describes stored deployments. Pure.</summary>
internal static class DeploymentText
{
    // A deployment with a message in each step must still fit into a transaction.
    private const int MaxMessageBytes = 600;

    /// <summary>A deployment as clients see it.</summary>
    /// <param name="progress">The progress of the service of an applied step.</param>
    public static Deployment Of(StoredDeployment stored, Func<StoredStep, StepProgress> progress)
    {
        var applied = stored.Steps.Index().Where(static s => s.Item.State == StepState.Applied)
            .ToDictionary(static s => s.Index, s => progress(s.Item));
        DeploymentStep[] steps =
        [
            .. ShownSteps(stored).Select(shown => new DeploymentStep
            {
                Service = shown.Step.Service,
                Action = shown.Step.Takeover is null ? shown.Step.Action : PlannedObject.Types.Action.Remove,
                State = shown.Step.State,
                Message = shown.Step.State switch
                {
                    StepState.Applied => applied[shown.Index].Failure ?? applied[shown.Index].Text,
                    StepState.Waiting => WaitOf(shown.Step, stored, applied),
                    _ => shown.Step.Message,
                },
                DependsOn = { DependenciesOf(shown.Step, stored) },
            }),
        ];
        Deployment shown = Summary(stored);
        shown.Steps.Add(steps);
        if (shown.State == Deployment.Types.State.Running && !IsStuck(stored)
            && steps.FirstOrDefault(static s => s.State == StepState.Applied) is { } first)
        {
            shown.Message += $"; {first.Service}: {first.Message}";
        }
        return shown;
    }

    /// <summary>A deployment without its steps.</summary>
    public static Deployment Summary(StoredDeployment stored) => new()
    {
        Number = stored.Number,
        State = stored.State,
        Message = MessageOf(stored),
        StartedAt = stored.StartedAt,
        EndedAt = stored.EndedAt,
    };

    public static StackBrief BriefOf(StoredDeployment stored) => new()
    {
        Name = stored.Stack,
        State = IsStuck(stored) ? "stuck" : stored.State.ToString().ToLowerInvariant(),
        Message = MessageOf(stored),
    };

    /// <summary>The error for a caller that may not interrupt the deployment of a stack.</summary>
    public static string BlockedByOthers(string stack) =>
        $"a deployment of services that you may not operate is in progress in stack {UserText.Short(stack)}: wait for it, or ask an "
        + "administrator to replace it";

    /// <summary>The warning for a stack's first deployment, if the stack has services that its file does not declare.</summary>
    public static string HasEarlierServices(string stack, IReadOnlyList<string> names) =>
        $"stack {UserText.Short(stack)} already has {UserText.Count(names.Count, "other service")} "
        + $"({UserText.List(names)}), whose operators share the stack with you: if that is not intended, "
        + "deploy with --prune or choose another name";

    /// <summary>Shortens a message to the size that a step stores, and to one line.</summary>
    public static string Cut(string message)
    {
        int bytes = 0;
        string kept = string.Concat(message.EnumerateRunes().TakeWhile(r => (bytes += r.Utf8SequenceLength) <= MaxMessageBytes)
            .Select(static r => System.Text.Rune.IsControl(r) ? " " : r.ToString()));
        return bytes > MaxMessageBytes ? kept + "…" : kept;
    }

    // Clients expect one step per service. One that is stopped for a takeover shows that step until it is done, and then its removal.
    private static IEnumerable<(int Index, StoredStep Step)> ShownSteps(StoredDeployment stored) => stored.Steps.Index()
        .Where(static s => s.Item is not { Takeover: not null, State: StepState.Done })
        .DistinctBy(static s => s.Item.Service);

    // The order of a takeover is not in the file.
    private static IEnumerable<StackDependency> DependenciesOf(StoredStep step, StoredDeployment stored) =>
        from dependency in step.DependsOn
        let other = stored.Steps[(int)dependency.Step]
        where step.Takeover is null && step.Action != PlannedObject.Types.Action.Remove && other.Takeover is null
        select new StackDependency
        {
            Service = other.Service,
            Condition = dependency.Condition,
            Optional = dependency.Optional,
            Restart = dependency.Restart,
        };

    private static bool IsStuck(StoredDeployment stored) => stored.Steps.Any(static s => s.IsStuck);

    private static string MessageOf(StoredDeployment stored)
    {
        List<StoredStep> troubled = [.. stored.Steps.Where(static s => s.IsStuck), .. stored.Steps.Where(IsFailed)];
        if (troubled is [var first, ..] && (first.IsStuck || stored.State == Deployment.Types.State.Failed))
        {
            string more = troubled.Count > 1 ? $" (and {UserText.Count(troubled.Count - 1, "more service")})" : "";
            return $"{first.Service}: {first.Message}{more}";
        }
        List<StoredStep> steps = [.. ShownSteps(stored).Select(static shown => shown.Step)];
        return stored.State == Deployment.Types.State.Succeeded
            ? ""
            : $"{steps.Count(static s => s.State == StepState.Done)} of {UserText.Count(steps.Count, "service")} done";

        static bool IsFailed(StoredStep step) => step.State == StepState.Failed;
    }

    private static string WaitOf(StoredStep step, StoredDeployment stored, Dictionary<int, StepProgress> applied)
    {
        if (step.Action == PlannedObject.Types.Action.Remove)
        {
            return "waits for the other services to be deployed";
        }
        StoredDependency? unmet = step.DependsOn.FirstOrDefault(d => stored.Steps[(int)d.Step].State == StepState.Waiting
            || (applied.TryGetValue((int)d.Step, out StepProgress? progress) && !progress.Meets(d.Condition)));
        if (unmet is null)
        {
            return step.Takeover is { } takeover ? $"waits for the image of {stored.Steps[(int)takeover.SuccessorStep].Service}" : "";
        }
        StoredStep awaited = stored.Steps[(int)unmet.Step];
        return $"waits for {awaited.Service} to " + unmet.Condition switch
        {
            _ when awaited.Takeover is not null => "stop",
            StackDependency.Types.Condition.Healthy => "be healthy",
            StackDependency.Types.Condition.Completed => "complete",
            _ => "start",
        };
    }
}
