using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Skep.EngineApi.Http;

namespace Skep.EngineApi.Swarm;

/// <summary>
/// Gives services and tasks that only publish ports an address on the ingress network, without which Prometheus finds no target. Skep's
/// nodes forward those ports without such addresses, so it is that of a node.
/// </summary>
internal static class IngressAddresses
{
    /// <param name="nodeId">Of the responding node. A published port is open on each.</param>
    public static async Task AddAsync(ApiRequest r, IEnumerable<Service> services, string nodeId)
    {
        List<Service> lacking = [.. services.Where(static s => s.Endpoint is { VirtualIps.Count: 0 } && Qualifies(s.Endpoint, s.Spec))];
        if (lacking.Count == 0 || await FindIngressAsync(r) is not { } ingress || PrefixOf(await r.NodeAsync(nodeId)) is not { } address)
        {
            return;
        }
        foreach (Service service in lacking)
        {
            service.Endpoint.VirtualIps.Add(new Endpoint.Types.VirtualIP { NetworkId = ingress.Id, Addr = address });
        }
    }

    public static async Task AddAsync(ApiRequest r, IEnumerable<SwarmTask> tasks)
    {
        List<SwarmTask> lacking =
        [
            .. tasks.Where(static task => task.NodeId.Length > 0 && task.Networks.All(static network => network.Addresses.Count == 0)
                && task.Status?.State <= TaskState.Running && Qualifies(task.Endpoint, new() { Annotations = task.ServiceAnnotations })),
        ];
        if (lacking.Count == 0 || await FindIngressAsync(r) is not { } ingress)
        {
            return;
        }
        RepeatedField<Node> nodes = (await r.Control.ListNodesAsync(new(), r.Call)).Nodes;
        var addresses = nodes.ToDictionary(static node => node.Id, PrefixOf);
        foreach (SwarmTask task in lacking)
        {
            if (addresses.GetValueOrDefault(task.NodeId) is { } address)
            {
                task.Networks.Add(new NetworkAttachment { Network = ingress, Addresses = { address } });
            }
        }
    }

    // Traefik would take the address for the task's, and send requests to another port of the node, perhaps its own.
    private static bool Qualifies(Endpoint? endpoint, ServiceSpec spec) =>
        endpoint?.Ports.Any(static port => port.PublishMode == PortConfig.Types.PublishMode.Ingress) == true
        && !Specs.Routes.ServiceRoutes.MayHave(spec);

    private static async Task<Network?> FindIngressAsync(ApiRequest r) =>
        (await r.NetworksAsync()).All.FirstOrDefault(static network => network.Spec.Ingress);

    private static string? PrefixOf(Node node) => IPAddress.TryParse(node.Status?.Addr, out IPAddress? address)
        ? $"{address}/{(address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128)}"
        : null;
}
