using Skep.Specs.Routes;
using Skep.V1;
using static Skep.Specs.Tests.Routes.Labelled;
using static Skep.V1.HttpMiddleware.Types;

namespace Skep.Specs.Tests.Routes;

public sealed class A_middleware_in_Traefiks_labels
{
    private const string Digest = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.";

    [Fact]
    public void Has_users_with_the_hashes_of_htpasswd()
    {
        string[] users = [Ann, $"bob:$2y$05${Digest}", "cy:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="];

        HttpRoute route = With($"basicauth.users={string.Join(", ", users)}", "basicauth.headerField=X-User", "basicauth.removeheader=1");

        Assert.Equal(new() { Users = { users }, UserHeader = "X-User", RemovesHeader = true }, Assert.Single(route.Middlewares).BasicAuth);
    }

    [Fact]
    public void Sets_custom_and_security_headers()
    {
        Headers headers = Assert.Single(With(
            "headers.customRequestHeaders.X-Old=", "headers.customresponseheaders.X-New=a, b", "headers.framedeny=true",
            "headers.customframeoptionsvalue=SAMEORIGIN", "headers.browserxssfilter=false", "headers.stsseconds=60",
            "headers.stspreload=true").Middlewares).Headers;

        Assert.Equal(new() { Name = "X-Old" }, Assert.Single(headers.Request));
        Assert.Equal(
            [
                ("X-New", "a, b", false), ("X-Frame-Options", "SAMEORIGIN", false),
                ("Strict-Transport-Security", "max-age=60; preload", true),
            ],
            headers.Response.Select(static h => (h.Name, h.Value, h.HttpsOnly)));
    }

    [Fact]
    public void Applies_in_the_order_of_its_chain_and_may_come_from_another_service()
    {
        IReadOnlyDictionary<string, SharedMiddleware> shared =
            ServiceRoutes.MiddlewaresOf(Spec("m.www.redirectregex.regex=^http://www\\.(.*)", "m.www.redirectregex.replacement=$1"));

        var read = ServiceRoutes.Requested(
            Spec(Rule, Port, "r.web.middlewares=all@swarm", "m.all.chain.middlewares=www@docker,cut", "m.cut.stripprefix.prefixes=/a,/b"),
            [],
            shared.GetValueOrDefault);

        Assert.Equal(
            [
                new HttpMiddleware { RedirectRegex = new() { Regex = "^http://www\\.(.*)", Replacement = "$1" } },
                new HttpMiddleware { StripPrefix = new() { Prefixes = { "/a", "/b" } } },
            ],
            Assert.Single(read.Routes).Route.Middlewares);
    }

    [Theory]
    [InlineData("compress=false")]
    [InlineData("ratelimit.average=0")]
    [InlineData("retry.attempts=3")]
    public void Is_ignored_if_it_is_off_or_only_retries(string label)
    {
        Assert.Equal(Only([Rule, Port]), With(label));
        Assert.Contains("has one type", With(label, "forwardauth.address=http://sso").Problem);
    }

    [Theory]
    [InlineData("digestauth.users=ann:hunter2", "m.digestauth.users is not supported")]
    [InlineData("forwardauth.address=http://ann:hunter2@sso", "without a user name")]
    [InlineData("forwardauth.tls.ca=/ca.pem", "m.forwardauth.tls.ca is not supported")]
    [InlineData("ipallowlist.sourcerange=010.0.0.1", "expected an IP address")]
    [InlineData("ratelimit.average=-1", "expected a number from 0")]
    [InlineData("basicauth.usersfile=/users", "list the users")]
    [InlineData("basicauth.users=", "missing or empty")]
    [InlineData("basicauth.users=ann:hunter2", "entry 1 is not NAME:HASH")]
    [InlineData($"basicauth.users=ann:$2y$15${Digest}", "a cost of 4 to 14")]
    [InlineData("headers.allowedhosts=a.com", "is not supported")]
    [InlineData("headers.customrequestheaders.X=a\r\nY: hunter2", "one line")]
    [InlineData("headers.customrequestheaders.X Y=a", "the name of an HTTP header")]
    [InlineData("headers.customrequestheaders.content-length=0", "sets the header")]
    [InlineData("redirectscheme.scheme=ftp", "expected https or http")]
    [InlineData("redirectregex.regex=(a)\\1", "backreferences")]
    [InlineData("stripprefix.prefixes=api", "starts with a slash")]
    [InlineData("chain.middlewares=m", "contains itself")]
    public void Blocks_its_route_if_it_is_not_understood_and_shows_no_credential(string label, string problem)
    {
        HttpRoute route = With(label);

        Assert.Contains(problem, route.Problem);
        Assert.DoesNotContain("hunter2", route.Problem);
        Assert.Empty(route.Middlewares);
    }

    [Fact]
    public void Cannot_multiply_through_chains() => Assert.Contains(
        "at most 32 middlewares",
        Only([Rule, Port, "r.web.middlewares=c0", "m.c99.headers.framedeny=true",
            .. Enumerable.Range(0, 99).Select(static i => $"m.c{i}.chain.middlewares=c{i + 1},c{i + 1}")]).Problem);

    private static HttpRoute With(params string[] options) =>
        Only([Rule, Port, "r.web.middlewares=m", .. options.Select(static option => $"m.m.{option}")]);
}
