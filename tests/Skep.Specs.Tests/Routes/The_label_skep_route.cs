using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Flags;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Specs.Routes;
using Skep.Specs.Validation;
using Skep.V1;
using static Skep.Specs.Tests.Routes.Labelled;

namespace Skep.Specs.Tests.Routes;

public sealed class The_label_skep_route
{
    [Theory]
    [InlineData("Shop.Example.COM.:80", "shop.example.com:80")]
    [InlineData("*.example.com/Api/:8080", "*.example.com/Api:8080")]
    [InlineData("BÜCHER.example/:80", "xn--bcher-kva.example:80")]
    public void Has_one_form_for_each_route(string text, string expected) => Assert.Equal(expected, $"{RouteEntry.Parse(text)}");

    [Theory]
    [InlineData("https://a.com:80", "without a scheme")]
    [InlineData("a.com/api", "such as a.com/api:8080")]
    [InlineData("a.com:80/api", "the port after the path")]
    [InlineData("a.com:65536", "from 1 to 65535")]
    [InlineData("10.0.0.1:80", "not an IP address")]
    [InlineData("[::1]:80", "not an IP address")]
    [InlineData("a.*.com:80", "expected a host name")]
    [InlineData("bu\u0308cher.example:80", "expected a host name")]
    [InlineData("a.com/x/../y:80", "without empty segments")]
    [InlineData("a.com/x?y:80", "without a query")]
    [InlineData("a.com:80,A.com/:81", "has a.com twice")]
    public void Is_rejected_with_the_reason(string value, string reason) =>
        Assert.Contains(reason, Assert.Single(ServiceRules.Check(Spec($"skep.route={value}")).All).Message, StringComparison.Ordinal);

    [Fact]
    public void Is_written_and_changed_by_flags_and_survives_a_new_list_of_labels()
    {
        ServiceSpec spec = SpecBuilder.NewSpec();
        string Apply(string line)
        {
            var flags = new GivenFlags();
            line.Split(' ').Chunk(2).ToList().ForEach(pair => flags.Add(pair[0], pair[1]));
            SpecBuilder.Apply(flags, spec);
            return string.Join(' ', spec.Annotations.Labels.Select(static l => $"{l.Key}={l.Value}").Order(StringComparer.Ordinal));
        }

        Assert.Equal("skep.route=a.com:80,a.com/x:81", Apply("--image a --route A.com:80 --route a.com/x:81"));
        Assert.Equal("skep.route=a.com:90,b.com:80", Apply("--route-rm a.com/x/ --route-add a.com:90 --route-add b.com:80"));
        Assert.Equal("skep.route-certificate=tls skep.route=b.com:80", Apply("--route-rm a.com:90 --route-certificate tls"));
        Assert.Equal("k=v skep.route-certificate=tls skep.route=b.com:80", Apply("--label k=v"));
        Assert.Equal("k=v", Apply("--route-rm b.com --route-certificate "));
        Assert.Throws<FlagException>(() => Apply("--route-certificate ./tls.pem"));
    }

    [Fact]
    public void Gives_routes_only_once_it_is_admitted()
    {
        var service = new Service { Spec = new() { Annotations = new() { Labels = { ["skep.route"] = "a.com:80" } } } };
        Assert.True(ServiceRoutes.MayHave(service.Spec));
        Assert.Contains("update the service", Assert.Single(ServiceRoutes.Of(service, [], static _ => null).Problems));

        service.SpecVersion = LabelLevel.Record(1, SkepLabels.Level);

        HttpRoute route = Assert.Single(ServiceRoutes.Of(service, [], static _ => null).Routes).Route;
        Assert.Equal(("a.com", "/", 80u, "http https", true), (route.Host, route.Path, route.Port, route.Schemes(), route.PrefersHttps));
    }

    [Fact]
    public void Ranks_longer_paths_first_and_below_a_Traefik_router_for_the_same_path() => Assert.Equal(
        ["api", "a.com/api", "web", "a.com"],
        Read("skep.route=a.com:80,a.com/api:80", Port, Rule, "r.api.rule=Host(`a.com`)&&PathPrefix(`/api`)").Routes
            .OrderByDescending(static r => r.Route.Priority).Select(static r => r.Route.Name));

    [Fact]
    public void Is_missed_by_a_certificate_without_routes() => Assert.Contains(
        "has no route", Assert.Single(ServiceWarnings.Of(null, Spec("traefik.enable=false", "skep.route-certificate=tls"), [])).Message);

    [Theory]
    [InlineData("*.a.com", "b.a.com", true)]
    [InlineData("*.a.com", "c.b.a.com", false)]
    [InlineData("*.a.com", "a.com", false)]
    [InlineData("b.a.com", "*.a.com", false)]
    public void Covers_one_more_label_with_a_wildcard(string pattern, string host, bool covers) =>
        Assert.Equal(covers, HostNames.Covers(pattern, host));

    [Fact]
    public void Tells_private_hosts_from_public_ones() => Assert.Equal(
        ["web", "a.localhost", "*.a.test", "a.home.arpa"],
        ((string[])["web", "a.localhost", "*.a.test", "a.home.arpa", "", "a.contest", "local.com"]).Where(HostNames.IsPrivate));
}
