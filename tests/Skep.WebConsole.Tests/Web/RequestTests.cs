using System.Net;
using System.Text;
using static System.Net.HttpStatusCode;

namespace Skep.WebConsole.Tests.Web;

public sealed class RequestTests : TestConsole
{
    [Theory]
    [InlineData("Host", "localhost:9000", OK)]
    [InlineData("Host", "[::1]:9000", OK)]
    [InlineData("Host", "MANAGER-1", OK)]
    [InlineData("Host", "rebound.test", Forbidden)]
    [InlineData("Host", "192.0.2.1", Forbidden)]
    [InlineData("Origin", OtherConsole, OK)]
    [InlineData("Origin", "https://another.test", Forbidden)]
    [InlineData("Origin", "http://127.0.0.1:1", Forbidden)]
    [InlineData("Origin", "null", Forbidden)]
    public async Task Are_for_this_host_and_from_a_console(string header, string value, HttpStatusCode status) =>
        Assert.Equal(status, (await PostAsync(await UserAsync("ann"), "People/List", change: r => r.Headers.Add(header, value))).Status);

    [Fact]
    public async Task Need_a_session_and_its_permissions()
    {
        (await PostAsync("", "People/List")).Is(Unauthorized, "log in first");
        (await PostAsync(await UserAsync("bob", "viewer"), "People/List")).Is(Forbidden, "needs the administrator role; bob has: viewer");
    }

    [Theory]
    [InlineData("People/Lis", "{}", NotFound, "GET /api/v1/methods")]
    [InlineData("People/List", "{", BadRequest, "expected a ListPeopleRequest")]
    [InlineData("People/List", "[]", BadRequest, "expected a ListPeopleRequest")]
    [InlineData("People/List", """{"limt": 1}""", BadRequest, "limt")]
    [InlineData("People/List", """{"limit": 1e99}""", BadRequest, "expected a ListPeopleRequest")]
    [InlineData("People/List", """{"limit": 501}""", BadRequest, "at most 500")]
    [InlineData("People/SetRole", """{"name": "ann", "grant": {"role": 9}}""", BadRequest, "expected a grant")]
    [InlineData("People/SetRole", """{"name": "ann", "grant": {"label": "team"}}""", BadRequest, "KEY=VALUE")]
    [InlineData("Why/WillFit", """{"spec": {"task": {"generic": {"payload": {"@type": "x/y"}}}}}""", BadRequest, "expected a WillFit")]
    [InlineData("Control/ListServiceStatuses", """{"services": ["a", "a"]}""", BadRequest, "none twice")]
    [InlineData("TaskConnections/Exec", "{}", BadRequest, "WebSocket")]
    [InlineData("Control/ListResources", "{}", Forbidden, "use the control socket")]
    public async Task That_are_wrong_are_told_why(string method, string json, HttpStatusCode status, string words) =>
        (await PostAsync(await UserAsync("ann"), method, json)).Is(status, words);

    [Theory]
    [InlineData("utf-8", OK)]
    [InlineData("utf-16", OK)]
    [InlineData("latin1", BadRequest)]
    public async Task May_be_files_as_editors_save_them(string name, HttpStatusCode status)
    {
        var encoding = Encoding.GetEncoding(name);
        using var file = new ByteArrayContent([.. encoding.GetPreamble(), .. encoding.GetBytes("{\r\n\"search\": \"é\"\r\n}\r\n")]);
        file.Headers.ContentType = new("application/json");

        Assert.Equal(status, (await PostAsync(await UserAsync("ann"), "People/List", change: r => r.Content = file)).Status);
    }

    [Fact]
    public async Task Of_an_administrator_of_a_label_show_only_the_roles_for_it()
    {
        await UserAsync("ann");
        string bob = await UserAsync("bob", "administrator for team=a");

        Reply ann = await PostAsync(bob, "People/SetRole", """{"name": "ann", "grant": {"role": "VIEWER", "label": "team=a"}}""");

        Assert.Single(ann.Body["grants"]!.AsArray());
        Assert.Single((await PostAsync(bob, "People/List")).Body["people"]![0]!["grants"]!.AsArray());
    }

    [Fact]
    public async Task Of_an_administrator_of_a_label_cannot_remove_their_own_role()
    {
        await UserAsync("ann");
        string bob = await UserAsync("bob", "administrator for team=a");

        Reply refused = await PostAsync(bob, "People/SetRole", """{"name": "Bob", "grant": {"role": "NONE", "label": "team=a"}}""");

        Assert.Contains("removing your own role", refused.Body.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Of_forms_and_large_ones_do_not_reach_the_login()
    {
        (await PostAsync("", "Logins/LogIn", change: static r => r.Content = new StringContent("{}"))).Is(BadRequest, "Content-Type");
        (await PostAsync("", "Logins/LogIn", new string(' ', ApiJson.LargestLoginBytes + 1), static r => r.Headers.ExpectContinue = true))
            .Is(BadRequest, $"{ApiJson.LargestLoginBytes}");
    }

    [Fact]
    public async Task For_the_page_get_a_policy_that_allows_only_the_consoles()
    {
        using HttpResponseMessage page = await Http.GetAsync("/");

        string policy = page.Headers.GetValues("Content-Security-Policy").Single();
        Assert.Contains($"script-src 'self' {OtherConsole};", policy);
        Assert.Contains($"connect-src 'self' {OtherConsole} wss://manager-2.test:8443;", policy);
        Assert.Contains("frame-ancestors 'none'", policy);
    }
}
