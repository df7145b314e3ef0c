using Skep.Api;
using Skep.V1;
using Action = Skep.V1.PlannedObject.Types.Action;
using State = Skep.V1.DeploymentStep.Types.State;

namespace Skep.Manager.Stacks;

/// <summary>A step's new state. A step that was waiting and becomes applied has its action carried out.</summary>
internal sealed record StepChange(int Step, State State, string Message = "", bool IsStuck = false);

/// <summary>Decides how a deployment continues. Pure.</summary>
internal static class NextSteps
{
    /// <summary>A step is stuck if it is blocked this long after it was applied.</summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(30);

    /// <summary>The changes that are due, in the order of the steps. None depends on a later one, or on a write succeeding.</summary>
    /// <param name="progressOf">The progress of the service of a step that is applied or changes nothing.</param>
    /// <param name="imageOf">The progress of the pull that a takeover waits for.</param>
    public static List<StepChange> Of(
        StoredDeployment deployment,
        Func<StoredStep, StepProgress> progressOf,
        Func<StoredTakeover, StepProgress> imageOf,
        Func<string, bool> serviceExists,
        DateTimeOffset now)
    {
        State[] states = [.. deployment.Steps.Select(static s => s.State)];
        var progress = new StepProgress?[states.Length];
        List<StepChange> changes = [];
        (bool areAllDone, bool hasFailure) = (true, false);

        // `docker stack rm` removes the services one by one, and must not leave a deployment that creates more.
        string? removed = deployment.Steps.FirstOrDefault(step => step.State == State.Failed && IsGone(step))?.Service;
        foreach ((int index, StoredStep step) in deployment.Steps.Index())
        {
            StepChange? change = step.State switch
            {
                State.Waiting when step.Action == Action.Remove => Prune(index),
                State.Waiting when removed is not null => new(index, State.Skipped, $"left as it was, because {removed} was removed"),
                State.Waiting => Start(index, step),
                State.Applied => Watch(index, step),
                _ => null,
            };
            if (change is not null)
            {
                states[index] = change.State;
                changes.Add(change);
                removed ??= change.State == State.Failed && IsGone(step) ? step.Service : null;
            }
            if (step.Action != Action.Remove)
            {
                areAllDone &= states[index] == State.Done;
                hasFailure |= states[index] == State.Failed;
            }
        }
        return changes;

        bool IsGone(StoredStep step) => step.Action != Action.Remove && step.ServiceId.Length > 0 && !serviceExists(step.ServiceId);

        StepChange? Prune(int index) => hasFailure ? new(index, State.Skipped, "not removed, because the deployment failed")
            : areAllDone ? new(index, State.Applied)
            : null;

        StepChange? Start(int index, StoredStep step)
        {
            if (step.DependsOn.FirstOrDefault(d => !d.Optional && states[d.Step] is State.Failed or State.Skipped) is { } broken)
            {
                string fate = states[broken.Step] == State.Failed ? "failed" : "was skipped";
                return new(index, State.Skipped, $"left as it was, because {deployment.Steps[(int)broken.Step].Service} {fate}");
            }
            if (!step.DependsOn.All(
                d => states[d.Step] is not (State.Waiting or State.Applied) || progress[d.Step]?.Meets(d.Condition) == true))
            {
                return null;
            }
            if (step.Takeover is { } takeover && imageOf(takeover) is { IsReady: false } image)
            {
                return image.Failure is { } failure ? new(index, State.Failed, failure) : null;
            }
            return (step.Action == Action.None ? Watch(index, step) : null) ?? new(index, State.Applied);
        }

        StepChange? Watch(int index, StoredStep step)
        {
            StepProgress found = progress[index] = progressOf(step);
            TimeSpan waited = now - (step.AppliedAt?.ToDateTimeOffset() ?? now);
            bool isStuck = found.IsBlocked && waited >= StuckAfter;
            bool isOutdated = isStuck != step.IsStuck || (isStuck && DeploymentText.Cut(found.Text) != step.Message);
            return found.Failure is { } failure ? new(index, State.Failed, failure)
                : found.IsReady ? new(index, State.Done, found.Text)
                : waited >= deployment.Timeout.ToTimeSpan() && !(now - found.HeldUntil < deployment.Timeout.ToTimeSpan())
                    ? new(index, State.Failed, $"not ready after {GoDuration.Format(deployment.Timeout)}: {found.Text}")
                : isOutdated ? new(index, State.Applied, isStuck ? found.Text : "", isStuck)
                : null;
        }
    }

    /// <summary>The state of a deployment with these steps.</summary>
    public static Deployment.Types.State StateOf(IList<StoredStep> steps) =>
        steps.Any(static s => s.State is State.Waiting or State.Applied) ? Deployment.Types.State.Running
        : steps.All(static s => s.State == State.Done) ? Deployment.Types.State.Succeeded
        : Deployment.Types.State.Failed;
}
