using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Access.Rules;
using Skep.Mesos;
using Skep.Offers.Core;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Offers.Launching;

/// <summary>Who launches a task, and what the task may do.</summary>
/// <param name="User">Who has logged in; null on a trusted loopback.</param>
/// <param name="MayReachHost">Whether the task may run as a user of the host, mount its directories, or have capabilities.</param>
/// <param name="AllowsRoot">Whether the leader runs with <c>--allow-root-tasks</c>.</param>
/// <param name="HostNetwork">The predefined network <c>host</c>; null if the cluster has none yet.</param>
internal sealed record Launcher(
    FrameworkInfo Framework, V1.Person? User, bool MayReachHost, bool AllowsRoot, Network? HostNetwork, ClusterStore Store)
{
    /// <summary>Validates and authorizes a container as it would be in a service of the same user.</summary>
    /// <exception cref="LaunchRefusedException">It is invalid, or not allowed.</exception>
    public void Admit(ServiceSpec spec)
    {
        try
        {
            SpecErrors errors = ServiceRules.Check(spec);
            AttachmentRules.Check(spec, stored: null, id => Store.Read(view => view.Get<Network>(id)), errors);
            errors.ThrowFirst();
            if (User is { } user)
            {
                TaskAuthorization.Require(user, spec, Store);
            }
        }
        catch (RpcException e)
        {
            bool isDenied = e.StatusCode == StatusCode.PermissionDenied;
            throw new LaunchRefusedException(
                e.Status.Detail, isDenied ? StatusReason.ReasonTaskUnauthorized : StatusReason.ReasonTaskInvalid);
        }
    }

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
