using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.TestObjects;
using static Docker.Swarmkit.V1.PortConfig.Types;

namespace Skep.Manager.Tests.Endpoints;

/// <summary>Builds objects as the allocator leaves them, and stores them.</summary>
internal static class Objects
{
    public static Node NodeAt(string id, string? endpoint = "192.0.2.1:4789") => A.Node(id).With(n =>
    {
        if (endpoint is not null)
        {
            n.Description.Engine.Labels[DataPathLabels.Endpoint] = endpoint;
        }
    });

    /// <summary>A network with the name <c>ID-name</c>.</summary>
    public static Network Overlay(string id, params string[] moreSubnets) => new()
    {
        Id = id,
        Spec = new() { Annotations = new() { Name = $"{id}-name" } },
        DriverState = new() { Name = "overlay" },
        Ipam = new() { Configs = { moreSubnets.Prepend("10.0.0.0/16").Select(s => new IPAMConfig { Subnet = s }) } },
    };

    public static PortConfig Port(uint port, Protocol protocol = Protocol.Tcp, PublishMode mode = PublishMode.Ingress) =>
        new() { PublishedPort = port, TargetPort = 80, Protocol = protocol, PublishMode = mode };

    public static Service ServiceOf(string id, string? ingress = null, params PortConfig[] ports)
    {
        var service = new Service
        {
            Id = id,
            Spec = new() { Annotations = new() { Name = id }, Task = new(), Endpoint = new() { Ports = { ports } } },
            Endpoint = new() { Spec = new() { Ports = { ports } }, Ports = { ports } },
        };
        if (ingress is not null)
        {
            service.Spec.Annotations.Labels["skep.ingress"] = ingress;
        }
        return service;
    }

    public static Service Routed(this Service service, string routes)
    {
        (service.Spec.Annotations.Labels["skep.route"], service.SpecVersion) = (routes, LabelLevel.Record(1, SkepLabels.Level));
        return service;
    }

    public static SwarmTask Running(string id, string node, string service = "web", params PortConfig[] ports) =>
        A.Task(id, service, node, TaskState.Running).With(t =>
            (t.Slot, t.ServiceAnnotations, t.Endpoint) = (1, new() { Name = service }, new() { Ports = { ports } }));

    public static SwarmTask On(this SwarmTask task, Network network, params string[] addresses) =>
        task.With(t => t.Networks.Add(new NetworkAttachment { Network = network, Addresses = { addresses } }));

    /// <summary>Creates or replaces an object.</summary>
    public static void Put<T>(this WriteTransaction tx, T stored)
        where T : class, IStoreObject
    {
        if (tx.Get<T>(stored.Id) is { } old)
        {
            stored.Meta = old.Meta;
            tx.Update(stored);
        }
        else
        {
            tx.Create(stored);
        }
    }

    // A store without a log commits synchronously.
    public static void Commit(this ClusterStore store, Action<WriteTransaction> change) =>
        store.UpdateAsync(change).GetAwaiter().GetResult();

    public static void Put<T>(this ClusterStore store, params IEnumerable<T> all)
        where T : class, IStoreObject =>
        store.BatchAsync(all, static (tx, stored) => tx.Put(stored)).GetAwaiter().GetResult();

    public static void Change<T>(this ClusterStore store, string id, Action<T> change)
        where T : class, IStoreObject, Google.Protobuf.IDeepCloneable<T> => store.Commit(tx =>
    {
        T copy = tx.Get<T>(id)!.Clone();
        change(copy);
        tx.Update(copy);
    });
}
