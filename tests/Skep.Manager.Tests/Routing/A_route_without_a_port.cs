using Docker.Swarmkit.V1;
using Skep.Manager.Endpoints.Table;
using Skep.Manager.Tests.Endpoints;
using Skep.Manager.Tests.Stacks;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Routing;

public sealed class A_route_without_a_port
{
    private const string Rule = "traefik.http.routers.r.rule";

    private readonly StackCluster _cluster = new();

    public A_route_without_a_port()
    {
        _cluster.StartRouter();
        _cluster.Add("web", "shop", "traefik.enable=true", $"{Rule}=Host(`a.test`)");
    }

    private string ServiceId => _cluster.Store.Read(static view => view.ByName<Service>("web")!.Id);

    [Fact]
    public void Is_not_served_if_its_labels_are_only_on_the_service()
    {
        _cluster.Settle();
        Report("t1", 8080);

        Assert.Contains("server.port is missing", _cluster.Table().EntryOf("web").Routes[0].Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Follows_the_port_that_the_image_of_the_newest_running_task_exposes()
    {
        _cluster.Store.Change<Service>(ServiceId, static s => s.Spec.Task.Container.Labels[Rule] = "Host(`a.test`)");
        _cluster.Settle();
        EndpointTable table = _cluster.Table();
        using StoreSubscription commits = _cluster.Store.Subscribe();
        (uint, string) Served()
        {
            while (commits.Commits.TryRead(out StoreCommit? commit))
            {
                table.Apply(commit);
            }
            HttpRoute route = table.EntryOf("web").Routes[0];
            Assert.Equal(route, _cluster.Table().EntryOf("web").Routes[0]);
            return (route.Port, route.Problem);
        }
        Assert.Equal((0u, ImagePort.Unknown), Served());

        Report("t1", 8080);
        Assert.Equal((8080u, ""), Served());
        Assert.Equal(8080u, _cluster.Row("web").Route.Port);

        Report("t2", 9090);
        Assert.Equal((9090u, ""), Served());

        _cluster.Store.Change<SwarmTask>("t2", static task => task.Status.State = TaskState.Failed);
        Assert.Equal((8080u, ""), Served());
        _cluster.Store.Change<SwarmTask>("t1", static task => task.Status.State = TaskState.Failed);
        Assert.Equal((9090u, ""), Served());
    }

    private void Report(string taskId, uint port)
    {
        var task = new SwarmTask
        {
            Id = taskId,
            ServiceId = ServiceId,
            NodeId = "n1",
            DesiredState = TaskState.Running,
            Status = new() { State = TaskState.Running, PortStatus = new() { Ports = { ImagePort.Report(port) } } },
        };
        _cluster.Store.Commit(tx => tx.Create(task));
    }
}
