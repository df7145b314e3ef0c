using System.Collections.Concurrent;
using System.Net;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Store;
using State = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Node.Gossip;

/// <summary>The addresses of the cluster's Docker Engines, as the managers see them. One writer, any number of readers.</summary>
internal sealed class EngineAddresses
{
    private readonly ConcurrentDictionary<string, Engine> _engines = new(StringComparer.Ordinal);

    /// <summary>Loads them from the store.</summary>
    public static EngineAddresses From(IStoreView view)
    {
        var addresses = new EngineAddresses();
        foreach (Docker.Swarmkit.V1.Node node in view.List<Docker.Swarmkit.V1.Node>())
        {
            addresses.Put(node);
        }
        return addresses;
    }

    /// <summary>Applies a change of the store.</summary>
    /// <returns>Whether an engine joined, left or moved.</returns>
    public bool Note(StoreChange change) =>
        change.Object is Docker.Swarmkit.V1.Node node
            && (change.Kind == StoreChangeKind.Remove ? _engines.TryRemove(node.Id, out _) : Put(node));

    /// <summary>Whether there are engines, and none of them has one of these addresses.</summary>
    public bool AreAllElsewhere(IReadOnlySet<IPAddress> here) =>
        !_engines.IsEmpty && !_engines.Values.Any(e => !e.IsDown && here.Contains(e.Address));

    public bool Contains(IPAddress address) => _engines.Values.Any(e => e.Address.Equals(address));

    /// <summary>A random sample of READY engines at other addresses.</summary>
    public IPAddress[] OthersThan(IPAddress caller, int count, Random random)
    {
        IPAddress[] others = [.. _engines.Values.Where(e => e.State == State.Ready && !e.Address.Equals(caller))
            .Select(static e => e.Address).Distinct()];
        random.Shuffle(others);
        return others.Length > count ? others[..count] : others;
    }

    private bool Put(Docker.Swarmkit.V1.Node node)
    {
        if (node.Description?.Engine is null || SkepMark.IsOn(node) || !IPAddress.TryParse(node.Status?.Addr, out IPAddress? address))
        {
            return _engines.TryRemove(node.Id, out _);
        }
        var engine = new Engine(address, node.Status!.State);
        bool moved = !_engines.TryGetValue(node.Id, out Engine? known) || !known.Address.Equals(address) || known.IsDown != engine.IsDown;
        _engines[node.Id] = engine;
        return moved;
    }

    private sealed record Engine(IPAddress Address, State State)
    {
        public bool IsDown => State == State.Down;
    }
}
