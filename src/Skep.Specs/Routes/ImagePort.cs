using Docker.Swarmkit.V1;

namespace Skep.Specs.Routes;

/// <summary>
/// The port of a route whose labels name none. Traefik takes it from the image's <c>EXPOSE</c> if the labels are on the container, as in
/// a compose file. Only a task's node knows the image, so it reports the port in the task's status.
/// </summary>
public static class ImagePort
{
    /// <summary>The problem of such a route until a task has reported its port.</summary>
    public const string Unknown =
        "its port is unknown: no task has started yet, or its image exposes no TCP port or several. In that case, set the label "
        + "traefik.http.services.NAME.loadbalancer.server.port";

    /// <summary>Stands for the port while the labels are read.</summary>
    internal const uint Placeholder = uint.MaxValue;

    // SwarmKit's status has only published ports, so the name marks one that is not.
    private const string Name = "skep.exposed";
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    /// <summary>Whether the container has a router's labels, and the service names no port.</summary>
    public static bool IsNeeded(Annotations? service, TaskSpec? task) =>
        task?.Container?.Labels.Keys.Any(static key => key.StartsWith("traefik.http.routers.", AnyCase)) == true
        && service?.Labels.Keys.Any(static key => key.StartsWith("traefik.http.", AnyCase) && key.Contains(".loadbalancer.server.", AnyCase)
            && !key.EndsWith(".scheme", AnyCase)) == false;

    /// <summary>The entry of a task's status that reports the port.</summary>
    public static PortConfig Report(uint port) => new() { Name = Name, TargetPort = port };

    /// <summary>The port that a task has reported; null if it has none.</summary>
    public static uint? Of(SwarmTask task) =>
        task.Status?.PortStatus?.Ports.FirstOrDefault(IsReport) is { TargetPort: > 0 and <= ushort.MaxValue } port ? port.TargetPort : null;

    /// <summary>The published ports in a status.</summary>
    public static IEnumerable<PortConfig> PublishedIn(PortStatus? status) => status?.Ports.Where(static port => !IsReport(port)) ?? [];

    private static bool IsReport(PortConfig port) => port is { Name: Name, PublishedPort: 0 };
}
