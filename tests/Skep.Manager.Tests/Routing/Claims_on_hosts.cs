using Docker.Swarmkit.V1;
using Skep.Manager.Tests.Endpoints;
using Skep.Manager.Tests.Stacks;
using Skep.V1;
using static Skep.Manager.Tests.Routing.RouteCluster;

namespace Skep.Manager.Tests.Routing;

public sealed class Claims_on_hosts
{
    private readonly StackCluster _c = new();

    [Theory]
    [InlineData("shop", "a.test:80", "shop", "a.test/api:80", null)]
    [InlineData(null, "a.test:80", null, "a.test/api:80", null)]
    [InlineData("shop", "*.a.test:80", "shop", "x.a.test:80", null)]
    [InlineData("shop", "*.a.test:80", "blog", "y.x.a.test:80", null)]
    [InlineData("shop", "a.test:80", "blog", "a.test/api:80", "host a.test belongs to service first of stack shop")]
    [InlineData(null, "a.test:80", "blog", "a.test/api:80", "belongs to service first, which has no stack")]
    [InlineData("shop", "a.test:80", "shop", "a.test:81", "service first has the same host and path")]
    [InlineData("shop", "*.a.test:80", "blog", "x.a.test:80", "overlaps *.a.test")]
    [InlineData("shop", "x.a.test:80", "blog", "*.a.test:80", "overlaps x.a.test")]
    public void Are_shared_only_within_a_stack(string? stack, string route, string? otherStack, string otherRoute, string? error)
    {
        _c.Add("first", stack, $"skep.route={route}");

        string? refusal = _c.Admit("second", otherStack, $"skep.route={otherRoute}");

        Assert.Contains(error ?? "admitted", refusal ?? "admitted");
        Assert.Equal(error is null, _c.Served().Any(host => host.Contains("second", StringComparison.Ordinal)));
    }

    [Fact]
    public void Stay_with_the_first_holder_and_pass_on_when_it_is_removed()
    {
        _c.Add("old", "blog");
        _c.Add("web", "shop", "skep.route=a.test:80");
        _c.Add("old", "blog", Traefik("Host(`a.test`)"));
        _c.ChangeLeader();
        _c.Settle();
        Assert.Equal(["a.test: web"], _c.Served());

        _c.RemoveService("web");
        _c.Settle();
        Assert.Equal(["a.test: old"], _c.Served());

        _c.RemoveService("old");
        _c.Settle();
        Assert.Empty(_c.Records());
    }

    [Fact]
    public void Are_recorded_for_services_of_an_earlier_leader_and_follow_the_entry_points()
    {
        string[] labels = Traefik("Host(`a.test`)", "traefik.http.routers.r.entrypoints=web");
        _c.Store.Put(new Service { Id = "web", Spec = Spec("web", null, labels) });
        _c.Settle();
        Assert.Equal(["a.test: web"], _c.Served());

        _c.Set(s => s.EntryPoints.Add("public"));
        _c.Settle();
        Assert.Equal(["skep.routing-settings.v1"], _c.Records());
    }

    [Fact]
    public void Are_not_shared_with_another_team_that_uses_the_same_stack_label()
    {
        _c.Grant("team=a", "team=b");
        _c.Add("web", "shop", "skep.route=a.test:80", "team=a");
        _c.Add("other", "shop", Traefik("Host(`a.test`) && PathPrefix(`/login`)", "team=b"));
        _c.Add("api", "shop", Traefik("Host(`a.test`) && PathPrefix(`/api`)", "team=a"));
        _c.Settle();

        Assert.Equal(["a.test: web api"], _c.Served());
        Assert.Contains("not all users who can change this service", _c.Row("other").Problem);
    }

    [Theory]
    [InlineData("console.a.test")]
    [InlineData("*.a.test")]
    public void Cannot_cover_the_console(string host)
    {
        _c.Set(s => s.ConsoleHost = "Console.A.test");

        Assert.Contains("the console", _c.Admit("web", null, $"skep.route={host}:80"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Move_between_the_services_of_a_deployment(bool prune)
    {
        _c.Succeed(Shop.Of(Routed("old")));
        Assert.Contains("same host and path", Assert.Single(_c.Plan(Shop.Of(Routed("new"), Routed("old"))).AllErrors()));
        Assert.Contains("same host and path", Assert.Single(_c.Plan(Shop.Of(Routed("new"))).AllErrors()));

        _c.Succeed(prune ? Shop.Of(Routed("new")) : Shop.Of(Routed("new"), Shop.Service("old").After("new")), prune);

        Assert.Equal(["a.test: shop_new"], _c.Served());
    }

    [Fact]
    public void Pass_to_a_renamed_service_with_its_volume_even_if_another_step_fails_and_return_with_the_earlier_file()
    {
        _c.StartRouter();
        _c.Succeed(Shop.Of(WithVolume("old")));

        Deployment failed = _c.Deploy(Shop.Of(WithVolume("new"), Shop.Job("other", "crash")), prune: true);

        Assert.Equal(Deployment.Types.State.Failed, failed.State);
        Assert.Equal(["a.test: shop_new"], _c.Served());
        Assert.Empty(_c.StatusProblems());
        Assert.Equal("shop_new", Assert.Single(_c.Explain("a.test").Routes).ServiceName);

        _c.Deploy(Shop.Of(WithVolume("old"), Shop.Job("another", "crash")), prune: true);

        Assert.Equal(["a.test: shop_old"], _c.Served());

        static StackService WithVolume(string name) => Routed(name).With(static spec =>
            spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Volume, Source = "data", Target = "/data" }));
    }

    [Fact]
    public void Are_errors_in_a_plan_that_name_only_visible_services()
    {
        _c.Add("secret", "blog", "skep.route=a.test:80");

        StackPlan plan = _c.Plan(new DeployStackRequest { Stack = Shop.Of(Routed("web")), AnyLabel = { "team=a" } });

        Assert.StartsWith("route a.test: host a.test belongs to another service,", Assert.Single(plan.AllErrors()));
    }

    [Fact]
    public void Are_warnings_for_the_labels_of_Traefik_once_there_is_a_router()
    {
        _c.Add("first", "blog", "skep.route=a.test:80");
        StackSpec stack = Shop.Of(new StackService { Spec = Spec("shop_web", "shop", Traefik("Host(`a.test`)")) });
        Assert.DoesNotContain(_c.Plan(stack).Of("web").Warnings, w => w.Message.Contains("a.test", StringComparison.Ordinal));

        _c.StartRouter();

        Assert.Contains(_c.Plan(stack).Of("web").Warnings, w => w.Message.StartsWith("route a.test will not be", StringComparison.Ordinal));
        _c.Succeed(stack);
        Assert.Equal(["a.test: first"], _c.Served());
    }

    [Fact]
    public void Are_all_recorded_when_a_stack_has_more_than_fit_into_a_transaction()
    {
        _c.Succeed(Shop.Of(Enumerable.Range(0, 15).Select(s => Shop.Service($"s{s}").With(
            spec => spec.Annotations.Labels["skep.route"] = string.Join(',', Enumerable.Range(0, 16).Select(h => $"h{h}.s{s}.test:80"))))));

        Assert.Equal(240, _c.Served().Length);
    }

    [Fact]
    public void Let_a_service_use_only_middlewares_that_no_other_team_can_change()
    {
        static string[] Defining(string value, params string[] more) =>
            ["traefik.enable=true", $"traefik.http.middlewares.m.headers.customrequestheaders.X-From={value}", .. more];
        string From() => Assert.Single(Assert.Single(_c.Row("web").Route.Middlewares).Headers.Request).Value;
        _c.Grant("team=a", "team=b");
        _c.Add("web", "shop", Traefik("Host(`a.test`)", "traefik.http.routers.r.middlewares=m", "team=a"));

        _c.Add("planted", "shop", Defining("b", "team=b"));
        Assert.Contains("another team can change", _c.Row("web").Problem);
        _c.Add("common", "infra", Defining("infra"));
        Assert.Equal("infra", From());
        _c.Add("own", "shop", Defining("own", "team=a"));
        Assert.Equal("own", From());
        _c.Add("twin", "shop", Defining("twin", "team=a"));
        Assert.Contains("define it differently", _c.Row("web").Problem);
    }

    private static StackService Routed(string name) => Shop.Service(name).With(spec => spec.Annotations.Labels["skep.route"] = "a.test:80");
}
