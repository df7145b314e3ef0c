using System.IO.Compression;

namespace Skep.Router.Tests;

public sealed class Middlewares_from_labels
{
    [Theory]
    [InlineData("127.0.0.1", 0, false, 200)]
    [InlineData("192.0.2.7", 0, true, 403)]
    [InlineData("192.0.2.7", 1, true, 200)]
    [InlineData("192.0.2.7", 1, false, 403)]
    [InlineData("198.51.100.0/24", 1, true, 403)]
    public async Task An_allow_list_believes_only_a_trusted_proxy(string range, int depth, bool isTrusted, int status)
    {
        await using RouterFixture router = await RouterFixture.StartAsync(trustsClients: isTrusted);
        await router.AddTaskAsync();
        router.SetRoutes(Labels.WithMiddleware($"ipallowlist.sourcerange={range}", $"ipallowlist.ipstrategy.depth={depth}"));

        Assert.Equal(status, (await router.GetAsync("/", Site, "X-Forwarded-For: 198.51.100.1, 192.0.2.7")).Status);
    }

    [Fact]
    public async Task A_rate_limit_gives_each_client_a_burst_and_then_its_average()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(Labels.WithMiddleware(
            "ratelimit.average=6", "ratelimit.period=1m", "ratelimit.burst=2", "ratelimit.sourcecriterion.requestheadername=Key"));
        async Task<int> StatusAsync(string key) => (await router.GetAsync("/", Site, $"Key: {key}")).Status;

        Assert.Equal(
            (200, 200, 429, 200), (await StatusAsync("a"), await StatusAsync("a"), await StatusAsync("a"), await StatusAsync("b")));
        router.Clock.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal((200, 429), (await StatusAsync("a"), await StatusAsync("a")));
    }

    [Fact]
    public async Task CORS_responds_to_a_preflight_and_allows_only_its_origins()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(Labels.WithMiddleware(
            "headers.accesscontrolalloworiginlist=https://a.test", "headers.accesscontrolallowmethods=GET, PUT"));

        RawResponse preflight = await router.SendAsync(
            $"OPTIONS / HTTP/1.1\r\nHost: {Site}\r\nOrigin: https://a.test\r\nAccess-Control-Request-Method: PUT\r\n\r\n");

        Assert.Equal(
            (200, null, "https://a.test", "GET,PUT"),
            (preflight.Status, preflight["Task"], preflight["Access-Control-Allow-Origin"], preflight["Access-Control-Allow-Methods"]));
        Assert.Null((await router.GetAsync("/", Site, "Origin: https://b.test"))["Access-Control-Allow-Origin"]);
    }

    [Theory]
    [InlineData("/api/a%20b?q=1", "addprefix.prefix=/api")]
    [InlineData("/fixed?q=1", "replacepath.path=/fixed")]
    [InlineData("/x/%20b?q=1", "replacepathregex.regex=^/a(.*)", "replacepathregex.replacement=/x/$1")]
    public async Task A_new_path_keeps_the_query(string target, params string[] options)
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(Labels.WithMiddleware(options));

        Assert.Equal(target, (await router.GetAsync("/a%20b?q=1"))["Target"]);
    }

    [Theory]
    [InlineData(100_000, "gzip", true)]
    [InlineData(100_000, "br", true)]
    [InlineData(100_000, "identity", false)]
    [InlineData(100, "gzip", false)]
    public async Task Compression_applies_to_large_responses_for_clients_that_accept_it(int length, string encoding, bool isCompressed)
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(Labels.WithMiddleware("compress=true"));
        using HttpClient client = router.CreateClient(version: 1, "http");
        client.DefaultRequestHeaders.Add("Accept-Encoding", encoding);
        string text = string.Concat(Enumerable.Range(0, length))[..length];

        using HttpResponseMessage response = await client.PostAsync("/", new StringContent(text));

        Stream body = await response.Content.ReadAsStreamAsync();
        using var reader = new StreamReader(response.Content.Headers.ContentEncoding.SingleOrDefault() switch
        {
            "gzip" => new GZipStream(body, CompressionMode.Decompress),
            "br" => new BrotliStream(body, CompressionMode.Decompress),
            _ => body,
        });
        Assert.Equal((text, isCompressed), (await reader.ReadToEndAsync(), body.Length < length));
    }

    [Fact]
    public async Task A_sticky_cookie_keeps_a_client_with_its_task_while_that_serves()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(
            Labels.Routes($"routers.r.rule=Host(`{Site}`)", "services.s.loadbalancer.sticky.cookie.httponly=true"));
        await router.AddTaskAsync("b");
        RawResponse first = await router.GetAsync();
        string cookie = $"Cookie: {first["Set-Cookie"]!.Split(';')[0]}";

        Assert.EndsWith("; Path=/; HttpOnly", first["Set-Cookie"]);
        for (int i = 0; i < 20; i++)
        {
            Assert.Equal(first["Task"], (await router.GetAsync("/", Site, cookie))["Task"]);
        }
        router.SetServing(first["Task"]!, false);
        RawResponse moved = await router.GetAsync("/", Site, cookie);
        Assert.Equal((200, false), (moved.Status, moved["Task"] == first["Task"] || moved["Set-Cookie"] is null));
    }
}
