using Skep.Api;
using Skep.Manager.Problems;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>The stacks that do not run because of a restore. Pure.</summary>
internal static class StackRestoreProblems
{
    // Longer than most restores, whose user knows that the stack is down.
    private static readonly TimeSpan RestoreDelay = TimeSpan.FromMinutes(15);

    public static IEnumerable<Problem> Find(IStoreView view) => [.. InProgress(view), .. Incomplete(view), .. LeftStopped(view)];

    private static IEnumerable<Problem> InProgress(IStoreView view) =>
        from stored in StoredOperations.Active(view)
        where stored is { HasStoppedStack: true, IsCommitted: false, Operation.Error: "" }
        let stack = VolumeBackups.StackOf(stored.Operation.Volumes[0])!
        select ProblemOf(
            stack,
            ProblemSeverity.Warning,
            RestoreDelay,
            $"is stopped for a restore that began at {stored.Operation.CreatedAt.ToDateTimeOffset():u}",
            $"See its progress in swarmctl volume operations, or end it with swarmctl stack backups --cancel {stack}");

    private static IEnumerable<Problem> Incomplete(IStoreView view) =>
        from restore in IncompleteRestores.Failed(view)
        where !restore.IsStackRemoved
        select ProblemOf(
            restore.Stack, ProblemSeverity.Critical, TimeSpan.Zero, "was restored only in part, and does not start",
            IncompleteRestores.AdviceFor(view, restore));

    private static IEnumerable<Problem> LeftStopped(IStoreView view) =>
        from stack in IncompleteRestores.LeftStopped(view)
        select ProblemOf(
            stack, ProblemSeverity.Critical, TimeSpan.Zero, "is still stopped after a restore that did not succeed",
            $"Repeat the restore, or run swarmctl stack start {stack}");

    private static Problem ProblemOf(string stack, ProblemSeverity severity, TimeSpan delay, string state, string advice)
    {
        string subject = VolumeBackups.OfStack(stack);
        var text = new ProblemText(subject, $"The stack {state}", advice, $"stacks/{stack}/backups")
        {
            Detail = $"stack {stack} {state}. {advice}",
        };
        return new(ProblemKinds.Volume, subject, severity, delay, () => text);
    }
}
