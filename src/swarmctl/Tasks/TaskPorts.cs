using System.Net;
using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Specs.Routes;

namespace Swarmctl.Tasks;

/// <summary>The ports that a task's node has opened, in the form of <c>docker ps</c>: <c>127.0.0.1:8080->80/tcp</c>.</summary>
internal static class TaskPorts
{
    public static string Of(SwarmTask task) => string.Join(", ", ImagePort.PublishedIn(task.Status?.PortStatus).Select(port =>
        $"{BoundPort.Of(AddressOf(port, task), port).Host}:{port.PublishedPort}->{port.TargetPort}/{Scalars.Keyword(port.Protocol)}"));

    public static bool HasBoundPorts(SwarmTask task) => SkepLabels.Of(task)[SkepLabels.Ports] is not null;

    // The agent names a bound port after its address.
    private static IPAddress AddressOf(PortConfig port, SwarmTask task) =>
        IPAddress.TryParse(port.Name, out IPAddress? address) && HasBoundPorts(task) ? address : IPAddress.Any;
}
