using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.V1;

namespace Skep.Networking.Tests.Dns;

/// <summary>Entries of the endpoint table, and local tasks. A network's ID is <c>id-NAME</c>.</summary>
internal static class Entries
{
    public static EndpointEntry Service(string network, string name, string[] virtualIps, params string[] aliases) => new()
    {
        Key = $"s/{network}/{name}",
        Service = new() { NetworkId = $"id-{network}", ServiceId = name, Name = name, VirtualIps = { virtualIps }, Aliases = { aliases } },
    };

    public static EndpointEntry Replica(string network, string service, int slot, string[] addresses, bool serving = true) => new()
    {
        Key = $"t/{network}/{service}/{slot}",
        Task = new()
        {
            NetworkId = $"id-{network}",
            ServiceId = service,
            Name = $"{service}.{slot}.abc",
            Addresses = { addresses },
            Serving = serving,
        },
    };

    public static EndpointEntry With(this EndpointEntry entry, Action<EndpointEntry> change)
    {
        change(entry);
        return entry;
    }

    public static IEnumerable<EndpointEntry> Replicas(string network, string service, int count, int block = 100) =>
        Enumerable.Range(0, count)
            .Select(i => Replica(network, service, i, [$"10.{block}.{i >> 8}.{i & 255}", $"fd00:{block}::{i + 1:x}"]));

    public static SwarmTask Client(string id, params NetworkAttachment[] networks) =>
        new() { Id = id, Spec = new() { Container = new() }, Networks = { networks } };

    /// <summary>The network's subnets are the /24 of the address, and <c>fd00:VNI::/64</c>. Lower VNIs are searched first.</summary>
    public static NetworkAttachment On(string network, string address, int vni = 1, bool isInternal = false)
    {
        string prefix = address[..address.LastIndexOf('.')];
        return new()
        {
            Addresses = { $"{address}/24" },
            Network = new()
            {
                Id = $"id-{network}",
                Spec = new() { Annotations = new() { Name = network }, Internal = isInternal },
                DriverState = new() { Name = OverlayNetworks.Driver, Options = { [OverlayNetworks.VxlanOption] = $"{vni}" } },
                Ipam = new()
                {
                    Configs =
                    {
                        new IPAMConfig { Subnet = $"{prefix}.0/24", Gateway = $"{prefix}.1" },
                        new IPAMConfig { Subnet = $"fd00:{vni}::/64", Gateway = $"fd00:{vni}::1" },
                    },
                },
            },
        };
    }
}
