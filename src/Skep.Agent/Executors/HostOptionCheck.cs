using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Validation;

namespace Skep.Agent.Executors;

/// <summary>
/// Rejects a task whose host options this node does not allow or cannot provide. The scheduler checks the same, but the node does not rely
/// on it: the manager may be of another kind or release.
/// </summary>
internal static class HostOptionCheck
{
    /// <exception cref="TaskRejectedException">The task cannot have one of its options.</exception>
    public static void Require(SwarmTask task, HostAccess allowed)
    {
        var labels = SkepLabels.Of(task);
        if (labels.InactiveHostOption is { } inactive)
        {
            throw new TaskRejectedException(
                $"label {inactive.Name}: it was stored by a manager that does not support it, and the task does not run without it; "
                + $"upgrade all managers to Skep {inactive.Release} or later and update the service, or remove the label");
        }

        if (HostOptionRules.WhyNotFor(task.Spec, labels) is var (_, reason))
        {
            throw new TaskRejectedException(reason);
        }

        if ((labels.HostAccess & ~allowed) is not HostAccess.None and var missing)
        {
            throw new TaskRejectedException(
                $"{AllowedHostAccess.Format(missing)}: not allowed on this node; start its swarmd with {AllowedHostAccess.Flag} "
                + AllowedHostAccess.Format(allowed | missing));
        }

        foreach (NetworkAttachment attachment in task.Networks)
        {
            if (attachment.Network is { } network && HostOptionRules.WhyNotOn(network, labels) is { } why)
            {
                throw new TaskRejectedException(why);
            }
        }
    }
}
