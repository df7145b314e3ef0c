using Docker.Swarmkit.V1;
using Skep.Identity.Certificates;

namespace Skep.Node.Preflight;

/// <summary>Checks whether the state directory already belongs to a cluster.</summary>
internal static class ClusterCheck
{
    public const string Name = "cluster";

    /// <param name="joinsAnother">Whether the join token is for a different cluster.</param>
    public static CheckResult Decide(StateFacts state, bool joinsAnother) => state switch
    {
        { IsReadable: false } => new(Name, CheckLevel.Ok, $"unknown: user {state.User} cannot read {state.Directory}"),
        { Member: null } => new(Name, CheckLevel.Ok, "this machine is not in a cluster yet"),
        { Member: { } member } when joinsAnother => new(
            Name,
            CheckLevel.Warning,
            $"this machine is already in cluster {member.ClusterId}, but --join-token is for another cluster. To join it, use an empty "
            + "--state-dir"),
        { Member: { } member } => new(
            Name, CheckLevel.Ok, $"this machine is already in cluster {member.ClusterId} ({RoleOf(member)}); nothing to do"),
    };

    private static string RoleOf(NodeSubject member) => member.Role == NodeRole.Manager ? "manager" : "worker";
}

/// <summary>The content of the state directory.</summary>
/// <param name="User">The user who runs the check.</param>
/// <param name="IsReadable">Whether that user can read it; true if it does not exist.</param>
/// <param name="Member">The node's identity; null if it is not in a cluster.</param>
internal sealed record StateFacts(string Directory, string User, bool IsReadable, NodeSubject? Member);
