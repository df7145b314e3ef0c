using System.Collections.Frozen;
using Skep.DataPlane.Balancing.Hashing;
using Skep.DataPlane.Balancing.Neighbors;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Balancing.Configuration;

/// <summary>
/// A configuration prepared for lookups. It is immutable, so workers read it without locks, and change to the next one between two bursts.
/// A new table takes over the slots of backends and the known neighbors from the previous one.
/// </summary>
public sealed class BalancerTable
{
    /// <summary>The maximum number of backends of all services together.</summary>
    public const int MaxBackends = 65_535;

    /// <summary>The maximum number of neighbors, including those of earlier configurations.</summary>
    internal const int MaxNeighbors = 2 * MaxBackends;

    internal BalancerTable(BalancerConfig config, EndpointMap<Service> services, EndpointMap<Service[]> returns, Backend?[] backends,
        FrozenDictionary<(IpAddr, int), Neighbor> neighbors, Neighbor[] wanted, Routes routes, uint generation, BalancerTable? previous)
    {
        (Config, Services, Returns, Backends, Neighbors, Routes, Generation) =
            (config, services, returns, backends, neighbors, routes, generation);
        NeighborList = wanted;
        HashSeed = config.HashSeed;
        Denied = previous is not null && ReferenceEquals(config.Denied, previous.Config.Denied)
            && ReferenceEquals(config.DeniedNetworks, previous.Config.DeniedNetworks)
            ? previous.Denied
            : DenyList.Of(config.Denied, config.DeniedNetworks);
        ServiceAddresses = config.Services.Select(s => s.Address).ToFrozenSet();
        OwnAddresses = config.Interfaces.SelectMany(i => i.Addresses, (_, a) => a.Address).ToFrozenSet();
    }

    /// <summary>The configuration that the table was made from.</summary>
    public BalancerConfig Config { get; }

    /// <summary>The hosts in the own subnets that the balancer sends packets to.</summary>
    public IReadOnlyCollection<Neighbor> KnownNeighbors => NeighborList;

    internal EndpointMap<Service> Services { get; }

    /// <summary>For the address and port of a backend, the services that its replies may belong to.</summary>
    internal EndpointMap<Service[]> Returns { get; }

    internal Backend?[] Backends { get; }

    internal FrozenDictionary<(IpAddr, int), Neighbor> Neighbors { get; }

    /// <summary>The neighbors that this configuration needs.</summary>
    internal Neighbor[] NeighborList { get; }

    internal FrozenSet<IpAddr> ServiceAddresses { get; }

    /// <summary>The balancer's own addresses on all ports.</summary>
    internal FrozenSet<IpAddr> OwnAddresses { get; }

    internal ulong HashSeed { get; }

    internal DenyList? Denied { get; }

    internal Routes Routes { get; }

    internal uint Generation { get; }

    /// <summary>Builds a table.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="previous">The previous table; null for the first one.</param>
    /// <exception cref="BalancerConfigException">The configuration is invalid; the message says why, and how to fix it.</exception>
    public static BalancerTable Build(BalancerConfig config, BalancerTable? previous = null) => Build(config, previous, telemetry: null);

    internal static BalancerTable Build(BalancerConfig config, BalancerTable? previous, TableTelemetry? telemetry) =>
        new TableBuilder(config, previous, telemetry).Build();

    internal Backend? BackendAt(ushort slot, uint generation) =>
        slot < Backends.Length && Backends[slot] is { } backend && backend.Generation == generation ? backend : null;
}
