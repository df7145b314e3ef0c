using Skep.Api;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>The stacks whose data a restore has begun to replace. Some of it may be from the backup, and some newer or missing.</summary>
internal static class IncompleteRestores
{
    private static readonly StoredKind<IncompleteRestore> Kind = new("skep.incomplete-restore.v1", IncompleteRestore.Parser);
    private static readonly StoredKind<StopForRestore> Stops = new("skep.stop-for-restore.v1", StopForRestore.Parser);

    public static IncompleteRestore? Find(IStoreView view, string stack) => Kind.Find(view, SharedKinds.KeyOfStack(stack));

    public static List<IncompleteRestore> All(IStoreView view) => Kind.All(view).ConvertAll(static stored => stored.Value);

    /// <summary>Those whose operation has ended.</summary>
    public static IEnumerable<IncompleteRestore> Failed(IStoreView view) =>
        All(view).Where(restore => StoredOperations.RestoreOf(view, restore.Stack) is null);

    public static void Put(WriteTransaction tx, IncompleteRestore restore) => Kind.Put(tx, SharedKinds.KeyOfStack(restore.Stack), restore);

    public static void Remove(WriteTransaction tx, string stack) => Kind.Remove(tx, SharedKinds.KeyOfStack(stack));

    public static void NoteStop(WriteTransaction tx, string stack) => Stops.Put(tx, SharedKinds.KeyOfStack(stack), new() { Stack = stack });

    public static void NoteStart(WriteTransaction tx, string stack) => Stops.Remove(tx, SharedKinds.KeyOfStack(stack));

    public static void NoteRemoval(WriteTransaction tx, string stack)
    {
        NoteStart(tx, stack);
        if (Find(tx, stack) is { } restore)
        {
            Put(tx, new(restore) { IsStackRemoved = true });
        }
    }

    /// <summary>The stacks that a restore has stopped and left so, although they may start.</summary>
    public static IEnumerable<string> LeftStopped(IStoreView view) =>
        from stop in Stops.All(view)
        let stack = stop.Value.Stack
        where WhyBlocked(view, stack) is null && StackData.ServicesByStack(view)[stack].Any(static service => service.Spec.IsStopped())
        select stack;

    /// <summary>The stacks that do not run because a restore has failed.</summary>
    public static HashSet<string> Down(IStoreView view) => [.. Failed(view).Select(static restore => restore.Stack), .. LeftStopped(view)];

    /// <summary>The stacks whose restore has not ended.</summary>
    public static HashSet<string> Running(IStoreView view) =>
    [
        .. StoredOperations.Active(view).Where(static stored => stored is { Restore: not null, IsCommitted: false })
            .Select(static stored => VolumeBackups.StackOf(stored.Restore.Volume)).OfType<string>(),
    ];

    /// <summary>Why a stack may not be started, deployed or backed up; null if it may.</summary>
    public static string? WhyBlocked(IStoreView view, string stack)
    {
        if (StoredOperations.RestoreOf(view, stack) is not null)
        {
            return $"stack {stack} is being restored: wait for that, or end it with swarmctl stack backups --cancel {stack}";
        }
        return Find(view, stack) is { } restore ? $"stack {stack} was restored only in part. {AdviceFor(view, restore)}" : null;
    }

    public static string AdviceFor(IStoreView view, IncompleteRestore restore)
    {
        string repeat = $"Repeat it from the same repository with {CommandFor(restore)}";
        return RestoredReplicas.WhyMixed(view, restore) is null
            ? $"{repeat}, or accept the data as it is with swarmctl stack restore --abandon {restore.Stack}"
            : $"{repeat}. The data cannot be accepted as it is, because it differs between the members of a replicated service";
    }

    /// <summary>The command that repeats a restore.</summary>
    public static string CommandFor(IncompleteRestore restore)
    {
        string name = restore.Stack == restore.Source ? "" : $" --as {restore.Stack}";
        return $"swarmctl stack restore {restore.Source}{name} --snapshot {restore.Snapshot[..8]} --replace";
    }
}
