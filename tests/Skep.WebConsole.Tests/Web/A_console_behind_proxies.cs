using System.Net;
using Docker.Swarmkit.V1;
using Skep.WebConsole.Tests.Support;

namespace Skep.WebConsole.Tests.Web;

public sealed class A_console_behind_proxies : TestConsole
{
    public A_console_behind_proxies() => TrustedProxies = [IPNetwork.Parse("127.0.0.1/32"), IPNetwork.Parse("10.0.0.0/24")];

    [Fact]
    public async Task Binds_a_session_to_the_last_address_that_is_not_a_proxys()
    {
        await UserAsync("ann");
        string login = $$"""{"name": "ann", "password": "{{Password}}"}""";
        string token = (await PostAsync("", "Logins/LogIn", login, From("192.0.2.1, 10.0.0.1")))["token"];

        (await PostAsync(token, "People/List", change: From("192.0.2.1, 10.0.0.2"))).IsOk();
        (await PostAsync(token, "People/List", change: From("192.0.2.1, 192.0.2.9"))).Is(HttpStatusCode.Unauthorized, "another address");
    }

    [Theory]
    [InlineData(true, HttpStatusCode.OK)]
    [InlineData(false, HttpStatusCode.ServiceUnavailable)]
    public async Task Tells_a_probe_with_any_host_whether_it_has_a_leader(bool hasLeader, HttpStatusCode status)
    {
        (HasLeader, Http.DefaultRequestHeaders.Host) = (hasLeader, "backend");
        using HttpResponseMessage response = await Http.GetAsync("/healthz");
        Assert.Equal(status, response.StatusCode);
    }

    private static Action<HttpRequestMessage> From(string chain) => request => request.Headers.Add("X-Forwarded-For", chain);
}
