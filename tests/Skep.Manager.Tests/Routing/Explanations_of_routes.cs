using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Tests.Endpoints;
using Skep.Manager.Tests.Stacks;
using Skep.V1;
using static Skep.Manager.Tests.Routing.RouteCluster;

namespace Skep.Manager.Tests.Routing;

public sealed class Explanations_of_routes
{
    private readonly StackCluster _c = new();

    [Fact]
    public void Name_the_missing_router_until_one_is_allowed_and_connected()
    {
        _c.Add("web", null, "skep.route=a.test:80");
        _c.Settle();
        Assert.Contains("has no router", Assert.Single(_c.Explain("a.test").Problems));
        Assert.Contains("has no router", Assert.Single(_c.Reasons("web")));
        Assert.Contains("has no router", Assert.Single(_c.StatusProblems()));

        _c.StartRouter(NodeRole.Worker);
        Assert.Matches("swarmctl node update .+ --allow-router", Assert.Single(_c.Explain("a.test").Problems));

        _c.Set(s => s.RouterNodeIds.Add("n1"));
        ExplainRouteResponse served = _c.Explain("A.test");
        Assert.Equal((true, "a.test is served by 1 task through 1 router."), (served.Healthy, served.Summary));

        _c.Routers.Clear();
        Assert.Contains("not connected", Assert.Single(_c.StatusProblems()));
    }

    [Fact]
    public void Do_not_advise_to_allow_a_router_whose_node_is_down()
    {
        _c.StartRouter(NodeRole.Worker);
        _c.Routers.Clear();
        _c.Manager.Set("n1", NodeStatus.Types.State.Down);

        Assert.Contains("its node is down", Assert.Single(_c.StatusProblems()));
    }

    [Fact]
    public void Say_that_the_machine_of_a_router_was_shut_down()
    {
        _c.StartRouter();
        _c.Routers.Clear();
        _c.Store.Change<Node>("n1", static n => n.Description.Engine.Labels[NodeTraits.ShutdownLabel] = "yes");

        Assert.Contains("its machine was shut down", Assert.Single(_c.StatusProblems()));
    }

    [Fact]
    public void Name_an_unknown_middleware_in_why_the_status_the_log_and_the_metric_only_once_there_is_a_router()
    {
        _c.Add("web", null, Traefik("Host(`a.test`)", "traefik.http.routers.r.middlewares=login"));
        _c.Settle();
        Assert.Empty(_c.Reasons("web").Concat(_c.StatusProblems()).Concat(_c.Warnings));
        Assert.Equal(0, _c.Routes.UnservedCount);

        _c.StartRouter();
        _c.Settle();

        Assert.All(
            [_c.Reasons("web"), _c.StatusProblems(), _c.Warnings, _c.Explain("a.test").Problems],
            (IEnumerable<string> texts) => Assert.Matches("route a.test .*is not served: .*login", Assert.Single(texts)));
        Assert.Equal(1, _c.Routes.UnservedCount);
    }

    [Fact]
    public void Name_the_holder_and_similar_hosts_only_to_users_who_see_them()
    {
        _c.StartRouter();
        _c.Add("first", "blog", "skep.route=shop.test:80");
        _c.Add("second", "shop", Traefik("Host(`shop.test`)", "team=a"));
        _c.Settle();

        Assert.Contains("service first of stack blog", Assert.Single(_c.Explain("shop.test").Problems));
        Assert.Equal("shop.test is not served.", _c.Explain("shop.test", "team=a").Summary);
        Assert.DoesNotMatch("service first|blog", $"{_c.Explain("shop.test", "team=a")} {Assert.Single(_c.Reasons("second"))}");
        Assert.Contains("(similar: shop.test)", Assert.Single(_c.Explain("shpo.test").Problems));
        Assert.DoesNotContain("similar", Assert.Single(_c.Explain("shpo.test", "team=b").Problems));
    }

    [Fact]
    public void Name_the_tasks_that_get_no_requests()
    {
        _c.StartRouter();
        _c.Store.Change<Node>("n1", n => n.Spec.Availability = NodeSpec.Types.Availability.Pause);
        _c.Add("web", null, "skep.route=*.a.test:80");
        Assert.Contains("no task is running", _c.Row("web").Problem);
        _c.Settle();
        string taskId = Assert.Single(_c.Explain("x.a.test").Tasks).Id;
        string nodeId = _c.Store.Read(view => view.Get<SwarmTask>(taskId)!.NodeId);

        _c.Routers[0].Latest.FailingTasks.Add(new RouterReport.Types.FailingTask { TaskId = taskId, Port = 80, Problem = "refused" });
        Assert.EndsWith("cannot reach port 80: refused", Assert.Single(_c.Reasons("web")));
        _c.Store.Change<Node>(nodeId, n => n.Description.Engine.Labels.Remove(DataPathLabels.Endpoint));
        Assert.Contains("has no data path", _c.Row("web").Problem);
        _c.Store.Change<Node>(nodeId, n => n.Description.Engine.Labels.Clear());
        Assert.Contains("is a Docker Engine", _c.Row("web").Problem);
    }

    [Theory]
    [InlineData(81, 1)]
    [InlineData(82, 0)]
    public void Name_a_failing_port_only_for_the_routes_that_use_it(int port, int problems)
    {
        _c.StartRouter();
        _c.Add("web", null, "skep.route=a.test:80,b.test:81,b.test/api:80");
        _c.Settle();
        string taskId = Assert.Single(_c.Explain("a.test").Tasks).Id;

        _c.Routers[0].Latest.FailingTasks.Add(new RouterReport.Types.FailingTask { TaskId = taskId, Port = (uint)port, Problem = "no" });

        Assert.True(_c.Explain("a.test").Healthy);
        Assert.Equal(problems > 0, Assert.Single(_c.Explain("b.test").Tasks).Problem.Length > 0);
        Assert.All(
            [_c.Reasons("web"), _c.StatusProblems(), _c.Explain("b.test").Problems],
            (IList<string> texts) => Assert.Equal(problems, texts.Count));
    }

    [Fact]
    public void Name_the_flag_that_adds_a_missing_route() =>
        Assert.EndsWith("service update SERVICE --route-add a.test:PORT", _c.Explain("a.test").Problems[0]);

    [Theory]
    [InlineData("the authority is down", 60, "the authority is down")]
    [InlineData("", 3, "it expires at")]
    public void Name_failing_and_expiring_certificates(string problem, int days, string expected)
    {
        _c.StartRouter();
        _c.Add("web", null, "skep.route=a.test:80");
        _c.Settle();
        _c.Certificates["a.test"] =
            new() { Host = "a.test", Problem = problem, NotAfter = _c.Manager.Time.GetUtcNow().AddDays(days).ToTimestamp() };

        Assert.All(
            [_c.Reasons("web"), _c.StatusProblems(), _c.Explain("a.test").Problems],
            (IList<string> texts) => Assert.StartsWith($"certificate for a.test: {expected}", Assert.Single(texts)));
    }

    [Fact]
    public void Leave_out_the_users_of_a_login()
    {
        _c.Add("web", null, Traefik(
            "Host(`a.test`)",
            "traefik.http.routers.r.middlewares=login",
            "traefik.http.middlewares.login.basicauth.users=ann:$apr1$H6uskkkW$IgXLP6ewTrSuBkTrqE8wj/"));

        Assert.Empty(Assert.Single(_c.Row("web").Route.Middlewares).BasicAuth.Users);
    }

    [Fact]
    public void Come_with_settings_that_are_validated()
    {
        _c.Add("web", null, "skep.route=a.test:80");
        (Action<RoutingSettings> Change, StatusCode Code)[] refused =
        [
            (s => s.AcmeDirectory = "http://acme.test/dir", StatusCode.InvalidArgument),
            (s => s.AcmeEmail = "a@b.test,c@d.test", StatusCode.InvalidArgument),
            (s => s.AcmeCa = "not PEM", StatusCode.InvalidArgument),
            (s => s.AcmeCa = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----", StatusCode.InvalidArgument),
            (s => s.EntryPoints.Add("a b"), StatusCode.InvalidArgument),
            (s => s.ConsoleHost = "*.a.test", StatusCode.InvalidArgument),
            (s => s.ConsoleHost = "a.test", StatusCode.FailedPrecondition),
            (s => s.RouterNodeIds.Add("n9"), StatusCode.NotFound),
            (s => s.Version = 7, StatusCode.Aborted),
        ];

        Assert.All(refused, each => Assert.Equal(each.Code, Assert.Throws<RpcException>(() => _c.Set(each.Change)).StatusCode));
        Assert.Equal(1UL, _c.Set(s => (s.AcmeDirectory, s.AcmeEmail) = ("https://acme.test/dir", "a@b.test")).Version);
    }

    [Fact]
    public void Come_with_a_list_of_routers_that_removed_nodes_leave()
    {
        _c.Set(s => s.RouterNodeIds.Add(["n1", "n2"]));

        _c.Store.Commit(tx => tx.Remove<Node>("n2"));
        _c.Settle();

        Assert.Equal(["n1"], _c.Store.Read(Skep.Manager.Routing.StoredSettings.Of).RouterNodeIds);
    }
}
