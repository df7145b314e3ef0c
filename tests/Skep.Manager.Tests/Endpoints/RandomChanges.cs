using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Routing;
using Skep.Store;
using Skep.TestObjects;
using static Docker.Swarmkit.V1.PortConfig.Types;
using static Skep.Manager.Tests.Endpoints.Objects;

namespace Skep.Manager.Tests.Endpoints;

/// <summary>Random changes to a small cluster. Few IDs, addresses and ports are in use, so that they often collide.</summary>
internal sealed class RandomChanges(Random random)
{
    public static readonly string[] Nodes = ["n1", "n2", "n3", "n4"];

    private static readonly string[] Services = ["s1", "s2", "s3"];
    private static readonly string[] Hosts = ["a.test", "b.test"];
    private static readonly string[] Networks = ["plain", "six", "rare", "encrypted"];

    private int _tasks;

    public T Any<T>(params T[] items) => items[random.Next(items.Length)];

    public void Make(WriteTransaction tx)
    {
        SwarmTask[] tasks = [.. tx.List<SwarmTask>().OrderBy(t => t.Id, StringComparer.Ordinal)];
        switch (random.Next(23))
        {
            case 0 or 1:
                tx.Put(NodeAt(Any(Nodes), Any(null, "192.0.2.1:4789", "192.0.2.1:4789", "[2001:db8::1]:4789"))
                    .With(n => n.Status.Addr = Any("198.51.100.1", "198.51.100.2"))
                    .With(n => n.Role = Any(NodeRole.Manager, NodeRole.Worker))
                    .With(n => n.Description.Engine.Labels[Any(RouterLabel.OfNode, "other")] = ":80")
                    .With(n => n.Status.State = Any(Enum.GetValues<NodeStatus.Types.State>())));
                break;
            case 2:
                tx.Put(NetworkOf(Any(Networks)));
                break;
            case 3 or 4:
                tx.Put(NewService());
                break;
            case 5:
                Any<Action>(
                    () => Remove<Node>(tx, Any(Nodes)),
                    () => Remove<Network>(tx, Any(Networks)),
                    () => Remove<Service>(tx, Any(Services)))();
                break;
            case 20:
                StoredSettings.Put(tx, new() { RouterNodeIds = { Nodes.Where(_ => random.Next(2) == 0) } });
                break;
            case 21 or 22:
                IEnumerable<V1.StoredClaim> claims = Services.OrderBy(_ => random.Next()).Take(random.Next(4))
                    .Select(id => new V1.StoredClaim { ServiceId = id, Path = "/" });
                SharedKinds.Hosts.Put(tx, Any(Hosts), new() { Claims = { claims } });
                break;
            case < 10 when tasks.Length < 12:
                tx.Create(NewTask());
                break;
            case < 18 when tasks.Length > 0:
                tx.Update(Any(tasks).With(Advance));
                break;
            case >= 18 when tasks.Length > 0:
                tx.Remove<SwarmTask>(Any(tasks).Id);
                break;
        }
    }

    private static void Remove<T>(WriteTransaction tx, string id)
        where T : class, IStoreObject, new()
    {
        if (tx.Get<T>(id) is not null)
        {
            tx.Remove<T>(id);
        }
    }

    private static Network NetworkOf(string id)
    {
        Network network = id == "six" ? Overlay(id, "fd00::/64") : Overlay(id);
        if (id == "encrypted")
        {
            network.DriverState.Options["encrypted"] = "";
        }
        return network;
    }

    private string[] SomeNetworks() => [.. Networks.Where(id => random.Next(id == "rare" ? 8 : 2) == 0)];

    private PortConfig[] SomePorts() =>
    [
        .. new[] { Port(80), Port(80, Protocol.Udp), Port(81, Protocol.Sctp), Port(82, mode: PublishMode.Host) }
            .Where(_ => random.Next(2) == 0),
    ];

    private Service NewService()
    {
        Service service = ServiceOf(Any(Services), Any(null, null, "cluster", "local"), SomePorts());
        service.Spec.Endpoint = Any(service.Spec.Endpoint, new() { Ports = { Port(90) } });
        service.Spec.Task.Networks.Add(
            SomeNetworks().Select(id => new NetworkAttachmentConfig { Target = Any(id, $"{id}-name"), Aliases = { Any("x", "y") } }));
        service.Endpoint.VirtualIps.Add(
            SomeNetworks().Select(id => new Endpoint.Types.VirtualIP { NetworkId = id, Addr = $"10.0.1.{random.Next(9)}/16" }));
        return random.Next(4) == 0 ? service : service.Routed($"{Any(Hosts)}:{Any(80, 81)}");
    }

    private SwarmTask NewTask() => SomeNetworks().Aggregate(
        Running($"t{++_tasks}", Any(Nodes), Any(Services), SomePorts())
            .With(t => t.Spec = Any<TaskSpec>(new() { Container = new() }, new() { Generic = new() }))
            .With(t => t.Status.State = Any(TaskState.Pending, TaskState.Assigned, TaskState.Running)),
        (task, id) => task.On(
            NetworkOf(id), [$"10.0.0.{random.Next(9)}/16", .. id == "six" ? [$"fd00::{random.Next(1, 9)}/64"] : Array.Empty<string>()]));

    private void Advance(SwarmTask task)
    {
        TaskState next = Any(TaskState.Starting, TaskState.Running, TaskState.Running, TaskState.Running, TaskState.Failed);
        task.Status.State = next > task.Status.State ? next : task.Status.State;
        task.DesiredState = random.Next(6) == 0 ? TaskState.Shutdown : task.DesiredState;
    }
}
