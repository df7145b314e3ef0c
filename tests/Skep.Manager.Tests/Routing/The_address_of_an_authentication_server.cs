using Docker.Swarmkit.V1;
using Skep.Manager.Endpoints.Table;
using Skep.Manager.Tests.Endpoints;
using Skep.Manager.Tests.Stacks;
using Skep.Store;
using Skep.V1;
using Reach = Skep.V1.HttpMiddleware.Types.ForwardAuth.Types.Reach;

namespace Skep.Manager.Tests.Routing;

public sealed class The_address_of_an_authentication_server
{
    private readonly StackCluster _cluster = new();

    public The_address_of_an_authentication_server() => _cluster.StartRouter();

    [Fact]
    public void Follows_the_services_on_a_common_network()
    {
        AddWeb("http://auth:9091/verify");
        _cluster.Add("sso_auth", "sso");
        Connect("web", "front");
        Connect("sso_auth", "back", "auth");
        EndpointTable table = _cluster.Table();
        using StoreSubscription commits = _cluster.Store.Subscribe();
        Assert.Contains("connect both to one network", RouteIn(table, commits).Problem);
        Assert.Contains(_cluster.StatusProblems(), static problem => problem.Contains("authentication server auth"));

        Connect("sso_auth", "front", "auth");
        Assert.Equal(IdOf("sso_auth"), RouteIn(table, commits).Middlewares[0].ForwardAuth.ServiceId);

        _cluster.RemoveService("sso_auth");
        Assert.NotEmpty(RouteIn(table, commits).Problem);
    }

    [Fact]
    public void Opens_the_servers_port_to_routers_while_a_route_uses_it()
    {
        _cluster.Add(
            "sso_auth", "sso", "traefik.enable=true", "traefik.http.middlewares.login.forwardauth.address=http://auth:9091/verify");
        _cluster.Add("web", "shop", RouteCluster.Traefik("Host(`a.test`)", "traefik.http.routers.r.middlewares=login@docker"));
        _cluster.Settle();
        IEnumerable<uint> Ports() => _cluster.Table().Topics.Routes.After(0).Select(static row => row.Entry?.RouteTask)
            .Where(task => task?.ServiceId == IdOf("sso_auth")).SelectMany(static task => task!.Ports).Distinct();

        Assert.Equal([9091u], Ports());
        _cluster.RemoveService("web");
        Assert.Empty(Ports());
    }

    [Fact]
    public void Is_never_a_service_that_another_team_can_change()
    {
        _cluster.Grant("team=b");
        AddWeb("http://auth/verify");
        _cluster.Add("planted", null, "team=b");
        Connect("web", "front");
        Connect("planted", "front", "auth");

        Assert.Contains("another team", _cluster.Row("web").Problem);
    }

    [Fact]
    public void Is_never_a_host_that_another_team_has_claimed()
    {
        _cluster.Grant("team=b");
        AddWeb("https://sso.example.com/verify");
        EndpointTable table = _cluster.Table();
        using StoreSubscription commits = _cluster.Store.Subscribe();

        _cluster.Add("planted", null, "team=b", "skep.route=*.example.com:80");

        Assert.Contains("another team serves", RouteIn(table, commits).Problem);
    }

    [Fact]
    public void Is_named_by_the_status_while_it_has_no_task()
    {
        AddWeb("http://web:9091/verify");

        Assert.Contains("authentication server web has no serving task", _cluster.Row("web").Problem);
    }

    [Fact]
    public void That_DNS_cannot_encode_is_only_its_routes_problem()
    {
        AddWeb($"http://{new string('ü', 59)}.example/");

        Assert.Contains("in ASCII", _cluster.Table().EntryOf("web").Routes[0].Problem);
    }

    [Fact]
    public void Is_outside_only_for_a_service_that_can_get_there()
    {
        AddWeb("https://sso.example.com/verify");
        Assert.Equal(Reach.Outside, _cluster.Table().EntryOf("web").Routes[0].Middlewares[0].ForwardAuth.Reach);

        _cluster.Store.Commit(
            static tx => tx.Create(new Network { Id = "back", Spec = new() { Annotations = new() { Name = "back" }, Internal = true } }));
        Connect("web", "back");
        Assert.Contains("only on internal networks", _cluster.Row("web").Problem);
    }

    private static HttpRoute RouteIn(EndpointTable table, StoreSubscription commits)
    {
        while (commits.Commits.TryRead(out StoreCommit? commit))
        {
            table.Apply(commit);
        }
        return Assert.Single(table.EntryOf("web").Routes);
    }

    private void AddWeb(string address) => _cluster.Add("web", "shop", RouteCluster.Traefik(
        "Host(`a.test`)", "traefik.http.routers.r.middlewares=login", $"traefik.http.middlewares.login.forwardauth.address={address}"));

    private string IdOf(string service) => _cluster.Store.Read(view => view.ByName<Service>(service))!.Id;

    private void Connect(string service, string network, params string[] aliases) => _cluster.Store.Change<Service>(
        IdOf(service), s => s.Spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = network, Aliases = { aliases } }));
}
