namespace Skep.Router.Tests;

public sealed class A_router_behind_a_load_balancer
{
    private const string Request = $"GET / HTTP/1.1\r\nHost: {Site}\r\n\r\n";
    private const string TextHeader = "PROXY TCP4 192.0.2.7 192.0.2.1 5000 80\r\n";

    [Theory]
    [InlineData(TextHeader, "192.0.2.7")]
    [InlineData("\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0C\xC0\0\x02\x07\xC0\0\x02\x01\x13\x88\0\x50", "192.0.2.7")]
    [InlineData("", "127.0.0.1")]
    public async Task Takes_the_clients_address_from_the_PROXY_protocol(string header, string client)
    {
        await using RouterFixture router = await RouterFixture.StartAsync(trustsClients: true);
        await router.AddTaskAsync();

        Assert.Equal(client, (await router.SendAsync(header + Request)).Seen("X-Forwarded-For"));
    }

    [Fact]
    public async Task Refuses_that_protocol_from_others()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync();

        Assert.Equal(400, (await router.SendAsync(TextHeader + Request)).Status);
    }

    [Fact]
    public async Task Is_healthy_only_while_it_has_routes()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        Assert.Equal(200, (await router.GetAsync("/router-health", "192.0.2.1")).Status);

        router.Router.Apply([], ["routes"]);

        Assert.Equal(503, (await router.GetAsync("/router-health", "192.0.2.1")).Status);
    }

    [Fact]
    public async Task Redirects_to_HTTPS_unless_that_has_ended_TLS()
    {
        await using RouterFixture router = await RouterFixture.StartAsync(trustsClients: true);
        await router.AddTaskAsync();
        router.SetRoutes(new HttpRoute(RouteOf()) { RequiresHttps = true });

        Assert.Equal($"https://{Site}/a?b", (await router.GetAsync("/a?b"))["Location"]);
        Assert.Equal(200, (await router.GetAsync("/", Site, "X-Forwarded-Proto: https")).Status);
    }
}
