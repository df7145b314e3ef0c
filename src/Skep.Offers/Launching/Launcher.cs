using Docker.Swarmkit.V1;
using Skep.Mesos;

namespace Skep.Offers.Launching;

/// <summary>Who launches a task, and what the task may do.</summary>
/// <param name="User">The framework's <c>user</c>.</param>
/// <param name="MayReachHost">Whether the task may run as a user of the host, mount its directories, or have capabilities.</param>
/// <param name="AllowsRoot">Whether the leader runs with <c>--allow-root-tasks</c>.</param>
/// <param name="HostNetwork">The predefined network <c>host</c>; null if the cluster has none yet.</param>
internal sealed record Launcher(string User, bool MayReachHost, bool AllowsRoot, Network? HostNetwork)
{
    /// <exception cref="LaunchRefusedException">The login does not allow it.</exception>
    public void RequireHost(string what, string otherwise)
    {
        if (!MayReachHost)
        {
            throw new LaunchRefusedException(
                $"{what} requires authentication as a cluster administrator; {otherwise}", StatusReason.ReasonTaskUnauthorized);
        }
    }

    /// <exception cref="LaunchRefusedException">The leader's flags do not allow it.</exception>
    public void RequireRoot(string what, string otherwise)
    {
        if (!AllowsRoot)
        {
            throw new LaunchRefusedException(
                $"{what} is not allowed: {otherwise}, or start the managers with --allow-root-tasks", StatusReason.ReasonTaskUnauthorized);
        }
    }
}
