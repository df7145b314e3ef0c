using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Problems;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>The stacks that do not run because of a restore. Pure.</summary>
internal static class StackRestoreProblems
{
    // Longer than most restores, whose user knows that the stack is down.
    private static readonly TimeSpan RestoreDelay = TimeSpan.FromMinutes(15);

    public static IEnumerable<Problem> Find(IStoreView view) => [.. InProgress(view), .. Incomplete(view), .. LeftStopped(view)];

    /// <summary>Whether a subject is a stack that was removed with its volumes, so that nothing is left to repair.</summary>
    public static bool IsRemovedStack(IStoreView view, string subject) => VolumeBackups.StackOf(subject) is { } stack
        && !StackData.ServicesByStack(view).Contains(stack)
        && !StoredVolumes.Kind.All(view).Any(volume => volume.Value.Name.StartsWith($"{stack}_", StringComparison.Ordinal));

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
        where !IsRemovedStack(view, VolumeBackups.OfStack(restore.Stack))
        select ProblemOf(
            restore.Stack, ProblemSeverity.Critical, TimeSpan.Zero, "was restored only in part, and does not start",
            IncompleteRestores.AdviceFor(restore));

    private static IEnumerable<Problem> LeftStopped(IStoreView view)
    {
        List<VolumeOperation> unsuccessful =
        [
            .. StoredOperations.Ended.All(view).Select(static ended => ended.Value)
                .Where(static ended => ended is { Kind: VolumeOperation.Types.Kind.Restore, Error.Length: > 0 } && ended.IsOfStack()),
        ];
        if (unsuccessful.Count == 0)
        {
            return [];
        }
        ILookup<string, Service> services = StackData.ServicesByStack(view);
        IEnumerable<string> stacks =
            from restore in unsuccessful
            let stack = VolumeBackups.StackOf(restore.Volumes[0])!
            where services[stack].Any(service => WasStoppedBy(restore, service)) && IncompleteRestores.WhyBlocked(view, stack) is null
            select stack;
        return stacks.Distinct().Select(static stack => ProblemOf(
            stack, ProblemSeverity.Critical, TimeSpan.Zero, "is still stopped after a restore that did not succeed",
            $"Repeat the restore, or run swarmctl stack start {stack}"));
    }

    private static bool WasStoppedBy(VolumeOperation restore, Service service) =>
        service.Spec.StopPhase() == StoppedServices.Stopped && service.Meta.UpdatedAt >= restore.CreatedAt
        && service.Meta.UpdatedAt <= restore.EndedAt;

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
