using Skep.Specs;

namespace Skep.Scheduling.Shares;

/// <summary>Compares two shares, at the level of the hierarchy where their paths part. Pure.</summary>
public static class Fairness
{
    private const double Rounding = 1 + 1e-9;

    /// <summary>Whether a share's next task has priority over another share, by a guarantee or by weighted dominant shares.</summary>
    public static bool HasPriority(this RoleLedger roles, string role, Quantities task, string other)
    {
        if (role == other)
        {
            return false;
        }
        (string? parent, string? mine, string? theirs) = Part(role, other);
        return (parent is null && IsGuaranteed(roles, role, task))
            || Level(roles, parent, mine, default) * Rounding < Level(roles, parent, theirs, default);
    }

    /// <summary>Whether a share may hold what another frees: its task is guaranteed, or the other is above its fair part.</summary>
    public static bool MayClaim(this RoleLedger roles, string role, Quantities task, string other) =>
        roles.HasPriority(role, task, other) && Part(role, other) is var (parent, mine, theirs)
        && ((parent is null && IsGuaranteed(roles, role, task))
            || Level(roles, parent, theirs, default) > FairLevel(roles, parent, mine) * Rounding);

    /// <summary>
    /// Whether a share may stop a task of another. The other keeps its guarantee. Unless the new task is guaranteed, the other must be
    /// above its fair share, and must not end up behind the first. So it can never preempt that capacity back.
    /// </summary>
    public static bool MayPreempt(this RoleLedger roles, string role, Quantities task, string other, Quantities victim)
    {
        if (!roles.MayClaim(role, task, other))
        {
            return false;
        }
        (string? parent, string? mine, string? theirs) = Part(role, other);

        // Within one top-level share, the new task makes up for a part of the victim.
        Quantities loss = parent is null ? victim : (victim - task).NotBelowZero();
        roles.Add(other, -loss);
        bool breaksGuarantee = roles.IsOwed(other, loss);
        roles.Add(other, loss);
        if (breaksGuarantee)
        {
            return false;
        }
        if (parent is null && IsGuaranteed(roles, role, task))
        {
            return true;
        }
        return Level(roles, parent, mine, task) <= Level(roles, parent, theirs, -victim) * Rounding
            && (theirs is null || IsBehindNoSibling(roles, theirs, other));
    }

    // A share that is behind a sibling would take the lost capacity from it. That lowers their parent's dominant share, which then
    // preempts the first share in turn. Having its fair part is not enough, because siblings can differ in their dominant resource.
    private static bool IsBehindNoSibling(RoleLedger roles, string ancestor, string role)
    {
        string? child = ancestor == role ? null : ChildToward(ancestor, role);
        double level = Level(roles, ancestor, child, default) * Rounding;
        return ActiveChildren(roles, ancestor).All(sibling => Level(roles, ancestor, sibling, default) <= level)
            && (child is null || IsBehindNoSibling(roles, child, role));
    }

    private static bool IsGuaranteed(RoleLedger roles, string role, Quantities task) =>
        roles.IsOwed(role, task) && roles.StillKept(role).Contains(task);

    // The common ancestor, and its children on the two paths. A null child stands for the ancestor's own tasks.
    private static (string? Parent, string? First, string? Second) Part(string first, string second)
    {
        string? parent = first;
        while (parent is not null && parent != second && ChildToward(parent, second) is null)
        {
            parent = RolePaths.ParentOf(parent);
        }
        return (parent, ChildToward(parent, first), ChildToward(parent, second));
    }

    private static string? ChildToward(string? parent, string? role) =>
        role is null || RolePaths.ParentOf(role) == parent ? role : ChildToward(parent, RolePaths.ParentOf(role));

    private static double WeightOf(RoleLedger roles, string? child) => child is null ? 1 : roles.WeightOf(child);

    private static double Level(RoleLedger roles, string? parent, string? child, Quantities change) =>
        ((child is null ? roles.UsedDirectlyBy(parent!) : roles.UsedBy(child)) + change).ShareOf(roles.Total) / WeightOf(roles, child);

    // Idle shares have no claim, so only the weights of the holders and of the waiting share count.
    private static double FairLevel(RoleLedger roles, string? parent, string? waiting)
    {
        HashSet<string?> active = [waiting, .. ActiveChildren(roles, parent)];
        return (parent is null ? 1 : roles.UsedBy(parent).ShareOf(roles.Total)) / active.Sum(child => WeightOf(roles, child));
    }

    private static IEnumerable<string?> ActiveChildren(RoleLedger roles, string? parent)
    {
        IEnumerable<string?> children = roles.Holders.Where(role => RolePaths.ParentOf(role) == parent);
        bool hasOwnTasks = parent is not null && roles.UsedDirectlyBy(parent) != default;
        return hasOwnTasks ? children.Append(null) : children;
    }
}
