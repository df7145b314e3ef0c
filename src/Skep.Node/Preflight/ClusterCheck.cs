using Docker.Swarmkit.V1;
using Skep.Identity.Certificates;

namespace Skep.Node.Preflight;

/// <summary>Whether the state directory has a cluster already.</summary>
internal static class ClusterCheck
{
    public const string Name = "cluster";

    /// <param name="state">The state directory.</param>
    /// <param name="joinsAnother">Whether the join token is of another cluster than the directory's.</param>
    public static CheckResult Decide(StateFacts state, bool joinsAnother) => state switch
    {
        { IsReadable: false } => new(Name, CheckLevel.Ok, $"cannot tell: user {state.User} may not read {state.Directory}"),
        { Member: null } => new(Name, CheckLevel.Ok, "this machine is in no cluster yet"),
        { Member: { } member } when joinsAnother => new(
            Name,
            CheckLevel.Warning,
            $"this machine is in cluster {member.ClusterId} already, and --join-token is of another. To join that one, give an empty "
            + "--state-dir"),
        { Member: { } member } => new(
            Name, CheckLevel.Ok, $"this machine is in cluster {member.ClusterId} already ({RoleOf(member)}); nothing to do"),
    };

    private static string RoleOf(NodeSubject member) => member.Role == NodeRole.Manager ? "manager" : "worker";
}

/// <summary>What the state directory says.</summary>
/// <param name="Directory">The directory.</param>
/// <param name="User">Who looked.</param>
/// <param name="IsReadable">Whether that user may look into it; so it is where there is none.</param>
/// <param name="Member">Who this node is; null where it is in no cluster.</param>
internal sealed record StateFacts(string Directory, string User, bool IsReadable, NodeSubject? Member);
