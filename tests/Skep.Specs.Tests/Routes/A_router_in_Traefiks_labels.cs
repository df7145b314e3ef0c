using Docker.Swarmkit.V1;
using Skep.Specs.Routes;
using Skep.Specs.Validation;
using Skep.V1;
using static Skep.Specs.Tests.Routes.Labelled;

namespace Skep.Specs.Tests.Routes;

public sealed class A_router_in_Traefiks_labels
{
    private const string Login = $"m.auth.basicauth.users={Ann}", UsesLogin = "r.web.middlewares=auth";

    [Theory]
    [InlineData("Host(`A.com`, \"b.com\")", "a.com/ b.com/")]
    [InlineData("(Host(`a.com`) || Host(`b.com`)) && (PathPrefix(`/x`) || Path(`/y`))", "a.com/x a.com/y$ b.com/x b.com/y$")]
    [InlineData("Host(`a.com`) || Host(`b.com`) && PathPrefix(`/x`)", "a.com/ b.com/x")]
    [InlineData("PathPrefix(`/x`) && Path(`/x/y`) && host(`a.com`)", "a.com/x/y$")]
    [InlineData("HostRegexp(`{any:.+}`)", "/")]
    [InlineData("Host(`a.com`) && PathPrefix(`/x`) && Method(`POST`)", "a.com/x")]
    [InlineData("Host(`a.com`) && PathPrefix(`/x`) && Cookie(`a`)", "a.com/x!")]
    [InlineData("Host(`a.com`) && !PathPrefix(`/x`)", "a.com/")]
    [InlineData("Host(`a.com`) && !Cookie(`a`)", "a.com/!")]
    [InlineData("Host(`a.com`) && PathPrefix(`/{id:[0-9]+}`)", "a.com/")]
    [InlineData("Host(`a.com`) && PathRegexp(`(a)\\1`)", "a.com/!")]
    [InlineData("Host('a.com') && PathPrefix(`/x`", "a.com/!")]
    [InlineData("Host(`a.com`) || Host(``)", "a.com/!")]
    [InlineData("Host(`a.com`) && Host(`b.com`)", "")]
    [InlineData("HostRegexp(`^a`)", "/")]
    [InlineData("HostRegexp(`^(a`)", "")]
    public void With_a_login_serves_its_rule_or_blocks_all_that_the_rule_may_match(string rule, string sites)
    {
        ServiceRoutes read = Read($"r.web.rule={rule}", Port, Login, UsesLogin);

        Assert.Equal((sites, sites == "" ? 1 : 0), (read.Sites(), read.Problems.Count));
    }

    [Theory]
    [InlineData("r.web.rule=Host(`a.com`) && Cookie(`a`)", "the matcher Cookie is not supported")]
    [InlineData("r.web.rule=", "traefik.http.routers.web.rule is missing")]
    [InlineData("r.web.service=api@internal", "a part of Traefik itself")]
    [InlineData("r.web.entrypoints=admin", "entry points are web, websecure, http, https")]
    public void Gives_only_a_problem_if_it_protects_nothing_or_is_not_ours(string label, string problem)
    {
        ServiceRoutes read = Read(Rule, Port, label);

        Assert.Empty(read.Routes);
        Assert.Contains(problem, Assert.Single(read.Problems));
    }

    [Theory]
    [InlineData("traefik.tcp.routers.db.rule=HostSNI(`*`)", "publish the port")]
    [InlineData("traefik.frontend.rule=Host:a.com", "Traefik 1")]
    [InlineData(Port, "has no rule")]
    public void Is_missed_by_other_labels(string label, string problem) => Assert.Contains(problem, Assert.Single(Read(label).Problems));

    [Theory]
    [InlineData("r.web.tls.options=mtls@file", "client certificates")]
    [InlineData("r.web.middleware=auth", "routers.web.middleware is not supported")]
    [InlineData("traefik.http.router.web.middlewares=auth", "traefik.http.router.web.middlewares is not valid")]
    [InlineData("r.web.middlewares=sso", "\"sso\" is not defined")]
    [InlineData("r.web.middlewares=auth@consul", "Traefik's own configuration")]
    [InlineData("r.web.middlewares=auth@file", "swarmctl route middleware set auth")]
    [InlineData("r.web.priority=high", "a whole number")]
    [InlineData("r.web.service=other", "expected a service")]
    [InlineData("s.other.loadbalancer.server.port=81", "several services")]
    [InlineData("s.web.loadbalancer.server.port=http", "a port from 1 to 65535")]
    [InlineData("s.web.loadbalancer.server.scheme=ftp", "expected http, https or h2c")]
    [InlineData("s.web.loadbalancer.sticky.cookie.path=/; Domain=com", "without a semicolon")]
    public void Stays_as_a_blocked_route_with_a_label_that_is_not_understood(string label, string problem) =>
        Assert.Contains(problem, Only(Rule, Port, Login, UsesLogin, label).Problem);

    [Fact]
    public void Needs_a_port_unless_it_only_redirects()
    {
        string[] redirect = [Rule, "m.go.redirectscheme.scheme=https", "r.web.middlewares=go"];

        Assert.Contains("traefik.http.services.web.loadbalancer.server.port is missing", Only(Rule).Problem);
        Assert.All(
            [Only(redirect), Only([.. redirect, Port, "r.web.service=noop@internal"])],
            static route => Assert.Equal(("", 0u, "http"), (route.Problem, route.Port, route.Schemes())));
    }

    [Fact]
    public void Has_keys_in_any_case_and_ignores_harmless_labels()
    {
        HttpRoute route = Only(
            "Traefik.HTTP.Routers.Web.Rule=Host(`a.com`)", "r.web.priority=7", "r.web.tls.domains[0].main=a.com", Port,
            "s.web.loadBalancer.passHostHeader=false", "s.web.loadbalancer.server.scheme=h2c", "s.web.loadbalancer.healthcheck.path=/",
            "traefik.docker.network=proxy", "traefik.constraint-label=public");

        Assert.Equal(
            ("", 7, 80u, true, HttpRoute.Types.Protocol.CleartextHttp2),
            (route.Problem, route.Priority, route.Port, route.ReplacesHost, route.Protocol));
    }

    [Theory]
    [InlineData("", "tls=false", "http https")]
    [InlineData("", "tls.certresolver=le", "https")]
    [InlineData("web", "tls=false", "http")]
    [InlineData("websecure", "tls=false", "https")]
    [InlineData("web, websecure", "tls=false", "http https")]
    [InlineData("web,websecure", "tls=true", "https")]
    [InlineData("web-secured", "tls=false", "https")]
    [InlineData("insecure", "tls=false", "http")]
    [InlineData("public", "tls=false", "http https")]
    public void Takes_its_schemes_from_TLS_and_its_entry_points(string entryPoints, string tls, string schemes)
    {
        ServiceSpec spec = Spec(Rule, Port, $"r.web.entrypoints={entryPoints}", $"r.web.{tls}");

        var read = ServiceRoutes.Requested(spec, ["web", "websecure", "web-secured", "insecure", "public"], static _ => null);

        Assert.Equal(schemes, Assert.Single(read.Routes).Route.Schemes());
    }

    [Fact]
    public void Leaves_HTTPS_to_the_router_with_TLS_for_the_same_host() => Assert.Equal(
        ["http", "https"],
        Read("r.plain.rule=Host(`a.com`)", Rule, "r.web.tls=true", Port).Routes.Select(static r => r.Route.Schemes()));

    [Fact]
    public void Without_a_host_also_applies_to_the_hosts_of_its_service()
    {
        string[] labels = ["r.all.rule=Host(`a.com`)", Port, Login, UsesLogin];

        Assert.Equal("a.com/ /admin a.com/admin", Read([.. labels, "r.web.rule=PathPrefix(`/admin`)"]).Sites());
        Assert.Equal("a.com/ a.com/!", Read([.. labels, "r.web.rule=PathRegexp(`(?=admin)`)"]).Sites());
    }

    [Fact]
    public void Is_not_served_in_part_beyond_the_limits()
    {
        ServiceRoutes read = Read(Enumerable.Range(0, TraefikRoutes.MaxRoutes + 1).Select(static i => $"r.r{i}.rule=Host(`h{i}.com`)"));

        Assert.Empty(read.Routes);
        Assert.Contains("none is served", Assert.Single(read.Problems));
    }

    [Fact]
    public void Counts_only_with_the_enable_label_and_causes_warnings_but_no_error()
    {
        ServiceSpec spec = Spec(Rule, Port, "r.web.middlewares=shared", "r.web.entrypoints=admin");
        Assert.Empty(ServiceWarnings.Of(null, spec, []));

        spec = Spec(Rule, Port, "r.web.tls.options=mtls");
        Assert.Empty(ServiceRules.Check(spec).All);
        Assert.Contains("tls.options", Assert.Single(ServiceWarnings.Of(null, spec, [])).Message);
        Assert.Empty(ServiceWarnings.Of(spec, spec, []));

        spec.Annotations.Labels.Remove("traefik.enable");
        Assert.Empty(ServiceRoutes.Requested(spec, [], static _ => null).Routes);
        Assert.Contains("traefik.enable=true is missing", Assert.Single(ServiceWarnings.Of(null, spec, [])).Message);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Gives_valid_routes_or_problems_for_any_labels(int seed)
    {
        var random = new Random(seed);
        string[] words =
            ["Host(`a.com`)", "Path(`/x`)", "&&", "||", "!", "(", ")", "`", "\"", ",", "{", "\n", "\ud800", "ü", "$", "auth", "0"];
        string[] valid = [Rule, Port, Login, UsesLogin, "m.c.chain.middlewares=auth", "r.b.rule=Path(`/`)", "r.b.middlewares=c,h",
            "m.h.headers.customrequestheaders.X=1", "r.web.priority=1", "r.web.entrypoints=web", "r.web.tls=true", "skep.route=a.com/x:1"];
        string Damage(string label) => random.Next(8) > 0 ? label
            : label.Insert(random.Next(label.Length + 1), string.Concat(random.GetItems(words, random.Next(1, 4))));
        var served = new HashSet<bool>();
        for (int round = 0; round < 1000; round++)
        {
            string[] labels = [.. valid.Select(Damage)];
            ServiceRoutes read = Read(labels);

            Assert.Distinct(read.Routes.Select(static r => r.Route.Name));
            Assert.All(read.Problems, static problem => Assert.InRange(problem.Length, 1, 1000));
            foreach (HttpRoute route in read.Routes.Select(static r => r.Route))
            {
                served.Add(route.Problem == "");
                Assert.True(route.Host == "" || HostNames.Normalize(route.Host) == route.Host);
                Assert.True(route.Path.StartsWith('/') && (route.Http || route.Https) && (route.Port > 0 || route.Problem != ""));
                Assert.DoesNotContain("IgXLP6", route.Problem);
                if (route is { Name: "web", Problem: "" } && labels.Contains(UsesLogin))
                {
                    Assert.NotNull(Assert.Single(route.Middlewares).BasicAuth);
                }
            }
        }
        Assert.Equal(2, served.Count);
    }

    [Theory]
    [InlineData("(", 4000)]
    [InlineData("!", 4000)]
    [InlineData("Path(`/`)||", 100_000)]
    public void Blocks_its_host_if_its_rule_is_too_deep_or_long(string piece, int count) => Assert.Equal(
        "a.com/!", Read($"r.web.rule={string.Concat(Enumerable.Repeat(piece, count))}Host(`a.com`)", Port, Login, UsesLogin).Sites());
}
