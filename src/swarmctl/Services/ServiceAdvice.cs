using System.Text;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.V1;
using Swarmctl.Tasks;
using Mode = Docker.Swarmkit.V1.PortConfig.Types.PublishMode;

namespace Swarmctl.Services;

/// <summary>
/// Warns about settings that a manager accepts but that cannot work, or that do something else than the user may expect. Pure.
/// </summary>
internal static class ServiceAdvice
{
    // Linux's limit (HOST_NAME_MAX).
    private const int MaxHostnameBytes = 64;

    /// <summary>Whether some warnings for this service depend on the cluster's nodes.</summary>
    public static bool DependsOnNodes(ServiceSpec spec) => StartsFirst(spec) && HostPort(spec) is not null;

    /// <summary>One sentence for each problem.</summary>
    /// <param name="spec">The service.</param>
    /// <param name="nodes">The cluster's nodes; empty if they are not known.</param>
    public static IEnumerable<string> Of(ServiceSpec spec, IReadOnlyCollection<Node> nodes)
    {
        RestartPolicy? restart = spec.Task?.Restart;
        TimeSpan delay = ServiceDefaults.RestartDelayOf(spec.Task);
        TimeSpan window = ServiceDefaults.TimeOf(restart?.Window, TimeSpan.Zero);
        if (window > TimeSpan.Zero && window < delay)
        {
            yield return $"the restart window of {GoDuration.Format(window)} ends before the next attempt, which comes after the "
                + $"restart delay of {GoDuration.Format(delay)}, so --restart-max-attempts is never reached: choose a "
                + "--restart-window of several delays";
        }
        ProcessSpec? process = spec.Task is null ? null : ProcessRuntime.TryUnpack(spec.Task);
        string program = (process?.Command ?? spec.Task?.Container?.Command)?.FirstOrDefault() ?? "";
        if (program.Contains(' '))
        {
            yield return $"the program's name is \"{program}\", with the spaces; if they separate arguments, write --command "
                + $"{program.Replace(' ', ',')}";
        }
        string hostname = process?.Hostname ?? spec.Task?.Container?.Hostname ?? "";
        int length = Encoding.UTF8.GetByteCount(hostname);
        if (length > MaxHostnameBytes && !hostname.Contains("{{", StringComparison.Ordinal))
        {
            yield return $"the hostname has {length} characters, and Linux allows {MaxHostnameBytes}: no task will start; "
                + "choose a shorter --hostname";
        }
        if (process is not null && spec.Endpoint?.Ports
            .FirstOrDefault(p => p.PublishMode == Mode.Ingress && p.PublishedPort != 0 && p.PublishedPort == p.TargetPort) is { } taken)
        {
            yield return $"the process listens on port {taken.TargetPort} of its node, and the node's load balancer listens there, too, "
                + $"for ingress port {taken.PublishedPort}; only one of them can: publish another port, or this one in host mode";
        }
        foreach (string advice in OfHostPort(spec, nodes.Count(IsUsable)))
        {
            yield return advice;
        }
    }

    // Only one task at a time can use a port of a node.
    private static IEnumerable<string> OfHostPort(ServiceSpec spec, int nodes)
    {
        if (StartsFirst(spec) && HostPort(spec) is { } port && nodes > 0
            && (spec.Global is not null || spec.Replicated?.Replicas >= (ulong)nodes))
        {
            yield return $"updates start the new task first, but the old one still holds port {port.PublishedPort} of its node, and "
                + $"{(nodes == 1 ? "there is one node" : $"there are {nodes} nodes")}: no update will get past this; choose "
                + "--update-order stop-first, or publish the port in ingress mode";
        }
    }

    private static bool StartsFirst(ServiceSpec spec) => spec.Update?.Order == UpdateConfig.Types.UpdateOrder.StartFirst;

    private static PortConfig? HostPort(ServiceSpec spec) =>
        spec.Endpoint?.Ports.FirstOrDefault(p => p.PublishMode == Mode.Host && p.PublishedPort != 0);

    private static bool IsUsable(Node node) =>
        node.Spec?.Availability is null or NodeSpec.Types.Availability.Active
            && node.Status?.State is null or NodeStatus.Types.State.Ready or NodeStatus.Types.State.Unknown;
}
