using Skep.Manager.Scheduling.Contention;
using Skep.Scheduling;
using Skep.Scheduling.Shares;
using Skep.Specs;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Explains what other shares have to do with waiting tasks. Pure.</summary>
internal static class ShareExplainer
{
    /// <summary>Null unless the task waits because of a claim.</summary>
    public static Reason? OfClaim(SwarmTask task) => task.Status?.Err switch
    {
        ShareClaims.NominatedStatus => new() { Kind = Reason.Types.Kind.NoShare, Summary = ShareClaims.NominatedStatus },
        { } status when status.StartsWith(ShareClaims.HeldStatus, StringComparison.Ordinal) => new()
        {
            Kind = Reason.Types.Kind.NoShare,
            Summary = $"{status}, whose turn it is, for at most {ShareClaims.MaxHold.TotalMinutes} minutes",
            Mend = "Add a node, or raise the weight of this service's share.",
        },
        _ => null,
    };

    /// <summary>Names the other share that holds most of the cluster; null if there is none.</summary>
    public static Reason? OfHolder(RoleLedger roles, TaskRequirements task)
    {
        string role = roles.RoleOf(task.ServiceId);
        double Percent(string share) => 100 * roles.UsedDirectlyBy(share).ShareOf(roles.Total);
        return roles.Holders.Where(other => other != role && Percent(other) >= 1).MaxBy(Percent) is not { } holder ? null : new()
        {
            Kind = Reason.Types.Kind.NoShare,
            Summary = $"{Percent(holder):0}% of the cluster is reserved by {ShareClaims.NameOf(holder)}, "
                + $"and {Percent(role):0}% by {ShareClaims.NameOf(role)}",
            Mend = role != RolePaths.None && !roles.Preempts(role) && roles.MayClaim(role, task.Quantities, holder)
                ? $"To stop tasks that exceed their fair share: swarmctl share set {RoleShortage.Quoted(role)} --preempt"
                : "",
        };
    }
}
