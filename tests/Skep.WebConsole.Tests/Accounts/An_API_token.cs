using System.Net;
using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.WebConsole.Tests.Support;

namespace Skep.WebConsole.Tests.Accounts;

public sealed class An_API_token : TestConsole
{
    [Fact]
    public async Task Works_from_any_client_with_the_current_roles_and_is_audited_by_name_and_stored_hashed()
    {
        string token = await CreateAsync(await UserAsync("ann"), "ci");
        string grant = """{"name": "ann", "grant": {"role": "VIEWER", "label": "a=b"}}""";
        (await PostAsync(token, "People/SetRole", grant, static r => r.Headers.Add("User-Agent", "runner"))).IsOk();

        Assert.Equal("ann (token ci)", (string?)(await PostAsync(token, "Audit/List")).Body["entries"]![0]!["who"]);
        Assert.DoesNotContain(token[5..], Encoding.Latin1.GetString(Store.TakeSnapshot().ToByteArray()));
        await GrantAsync("ann", "viewer");
        (await PostAsync(token, "Audit/List")).Is(HttpStatusCode.Forbidden, "ann has: viewer");
    }

    [Fact]
    public async Task Expires_after_90_days_and_cannot_create_its_successor()
    {
        string token = await CreateAsync(await UserAsync("ann"), "ci");
        Time.Now += TimeSpan.FromDays(89);
        (await PostAsync(token, "ApiTokens/Create", """{"name": "next"}""")).Is(HttpStatusCode.Forbidden, "cannot create tokens");
        Time.Now += TimeSpan.FromDays(1);
        (await PostAsync(token, "ApiTokens/List")).Is(HttpStatusCode.Unauthorized, "token ci expired");
    }

    [Theory]
    [InlineData("Users/Put", """{"name": "ann", "password": "another password"}""")]
    [InlineData("Users/Put", """{"name": "eve", "password": "another password", "is_new": true}""")]
    [InlineData("People/AllowOpenId", """{"name": "ann"}""")]
    public async Task Of_an_administrator_creates_no_login_that_would_outlive_it(string method, string request)
    {
        string session = await UserAsync("ann");
        string token = await CreateAsync(session, "ci");

        (await PostAsync(token, method, request)).Is(HttpStatusCode.Forbidden, "a token cannot");
        (await PostAsync(session, method, request)).IsOk();
    }

    [Fact]
    public async Task Is_managed_only_by_its_user_and_administrators_and_ends_with_its_user()
    {
        (string ann, string bob) = (await UserAsync("ann"), await UserAsync("bob", "operator"));
        (string anns, string bobs) = (await CreateAsync(ann, "anns"), await CreateAsync(bob, "bobs"));

        Assert.DoesNotContain("anns", (await PostAsync(bob, "ApiTokens/List"))["tokens"]);
        (await PostAsync(bob, "ApiTokens/Remove", """{"name": "anns", "user": "ann"}""")).Is(HttpStatusCode.NotFound, "no token");
        (await PostAsync(bob, "ApiTokens/Create", """{"name": "x", "user": "ann"}""")).Is(HttpStatusCode.Forbidden, "another user");
        (await PostAsync(bob, "Alerts/AddReceiver")).Is(HttpStatusCode.Forbidden, "administrator");

        (await PostAsync(anns, "Users/Remove", """{"name": "bob"}""")).IsOk();
        await UserAsync("bob");
        (await PostAsync(bobs, "ApiTokens/List")).Is(HttpStatusCode.Unauthorized, "revoked");
    }

    private async Task<string> CreateAsync(string session, string name) =>
        (await PostAsync(session, "ApiTokens/Create", $$"""{"name": "{{name}}"}"""))["secret"];
}
