using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Skep.Router.Tests;

public sealed class ForwardingTests
{
    private static readonly string[] Claims =
    [
        "X-Forwarded-For: 198.51.100.7", "X-Forwarded-Proto: https", "X-Real-IP: 198.51.100.7", "X-Forwarded-Prefix: /x",
        "Forwarded: for=198.51.100.7", "X_Forwarded_Host: other.test", "X_Real_IP: 198.51.100.7", "Proxy: http://other.test",
    ];

    [Fact]
    public async Task The_task_learns_the_client_from_the_router_alone()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync();
        RawResponse response = await router.GetAsync(
            "/", "Shop.test:8080", [.. Claims, "Connection: X-Real-IP, X-Forwarded-For, Host, Hop", "Hop: 1", "Name: \u00c3\u00a4"]);
        Assert.Equal(
            [
                "Host=Shop.test:8080", "Name=\u00c3\u00a4", "X-Forwarded-For=127.0.0.1", "X-Forwarded-Host=Shop.test:8080",
                "X-Forwarded-Port=8080", "X-Forwarded-Proto=http", "X-Real-IP=127.0.0.1",
            ],
            response.Headers.Where(static h => h.Key.StartsWith("Seen-", StringComparison.Ordinal))
                .Select(static h => $"{h.Key[5..]}={h.Single()}").Order(StringComparer.Ordinal));
        Assert.Null(response["Server"]);
    }

    [Fact]
    public async Task A_trusted_proxys_headers_are_passed_on_in_their_usual_spelling()
    {
        await using RouterFixture router = await RouterFixture.StartAsync(trustsClients: true);
        await router.AddTaskAsync();
        router.SetRoutes(RouteOf(Site, "/", new HttpMiddleware { RedirectScheme = new() { Scheme = "https" } }));
        RawResponse seen = await router.GetAsync("/", Site, Claims);
        Assert.Equal("198.51.100.7, 127.0.0.1", seen.Seen("X-Forwarded-For"));
        Assert.Equal(("https", "443"), (seen.Seen("X-Forwarded-Proto"), seen.Seen("X-Forwarded-Port")));
        Assert.Equal(("198.51.100.7", null), (seen.Seen("X-Real-IP"), seen.Seen("X_Real_IP")));
        Assert.Equal(302, (await router.GetAsync()).Status);
    }

    [Fact]
    public async Task Cookies_redirects_and_compressed_bodies_pass_unchanged()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        await router.AddTaskAsync(handler: static http =>
        {
            http.Response.Redirect("/next");
            http.Response.Headers.SetCookie = new(["a=1", "b=2"]);
            http.Response.Headers.ContentEncoding = "gzip";
            return TestTask.DescribeAsync(http);
        });
        RawResponse first = await router.PostAsync("opaque");
        Assert.Equal((302, "gzip", "opaque"), (first.Status, first["Content-Encoding"], first.Body));
        Assert.Equal(["a=1", "b=2"], first.Headers["Set-Cookie"]);
        RawResponse second = await router.GetAsync("/", Site, "Content-Type: application/json");
        Assert.Equal((null, "application/json"), (second.Seen("Cookie"), second.Seen("Content-Type")));
    }

    [Theory]
    [InlineData("205 Reset Content", 205, "")]
    [InlineData("200 OK\r\nContent-Length: 2", 200, "{}")]
    [InlineData("200 OK\r\nContent-Length: 1", 502, "The service did not send a valid response.\n")]
    public async Task A_malformed_response_passes_if_it_is_unambiguous(string head, int status, string body)
    {
        using var task = new TcpListener(IPAddress.Loopback, 0);
        task.Start();
        await using RouterFixture router = await RouterFixture.StartAsync();
        router.AddTask("a", task.LocalEndpoint);
        Task<RawResponse> request = router.GetAsync();
        using var accepted = new RawClient(new NetworkStream(await task.AcceptSocketAsync(), ownsSocket: true));
        await accepted.ReadHeadAsync();
        await accepted.WriteAsync($"HTTP/1.1 {head}\r\nContent-Length: 2\r\n\r\n{{}}");
        Assert.Equal((status, body), ((await request).Status, (await request).Body));
    }

    [Fact]
    public async Task A_route_can_replace_the_host_and_use_HTTP2()
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        await router.AddTaskAsync(protocols: HttpProtocols.Http2);
        router.SetRoutes(new HttpRoute(RouteOf()) { ReplacesHost = true, Protocol = HttpRoute.Types.Protocol.CleartextHttp2 });
        RawResponse response = await router.GetAsync();
        Assert.Equal(("HTTP/2", "127.0.0.1", Site), (response["Protocol"], response.Seen("Host"), response.Seen("X-Forwarded-Host")));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_body_beyond_Kestrels_default_limit_passes_in_both_directions(int version)
    {
        byte[] body = RandomNumberGenerator.GetBytes(32 << 20);
        await using RouterFixture router = await RouterFixture.StartAsync();
        await router.AddTaskAsync(handler: async http =>
        {
            http.Response.Headers.ETag = Convert.ToHexString(await SHA256.HashDataAsync(http.Request.Body));
            await http.Response.Body.WriteAsync(body);
        });
        using HttpClient client = router.CreateClient(version);
        using HttpResponseMessage response = await client.PostAsync("/", new ByteArrayContent(body));
        Assert.Equal(Convert.ToHexString(SHA256.HashData(body)), response.Headers.NonValidated["ETag"].ToString());
        Assert.Equal(SHA256.HashData(body), SHA256.HashData(await response.Content.ReadAsByteArrayAsync()));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_WebSocket_outlasts_hours_of_silence_and_does_not_delay_a_drain(int version)
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        await router.AddTaskAsync(handler: static async http =>
        {
            using WebSocket accepted = await http.WebSockets.AcceptWebSocketAsync();
            byte[] message = new byte[1];
            await accepted.ReceiveAsync(message, default);
            await accepted.SendAsync(message, WebSocketMessageType.Binary, true, default);
            await accepted.CloseAsync(WebSocketCloseStatus.NormalClosure, null, default);
        });
        using var invoker = new HttpMessageInvoker(router.CreateHandler());
        using var socket = new ClientWebSocket();
        socket.Options.HttpVersion = version == 2 ? HttpVersion.Version20 : HttpVersion.Version11;
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        await socket.ConnectAsync(new Uri($"wss://{Site}/"), invoker, default);
        router.Clock.Advance(TimeSpan.FromHours(5));
        router.SetServing("a", false);
        await router.Router.UntilDrainedAsync("a", default).WaitAsync(TestTimeout);

        byte[] echo = new byte[1];
        await socket.SendAsync(new byte[] { 42 }, WebSocketMessageType.Binary, true, default);
        await socket.ReceiveAsync(echo, default);
        Assert.Equal(42, echo[0]);
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, default);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task An_event_stream_is_not_buffered_and_does_not_delay_a_drain(int version)
    {
        var next = new TaskCompletionSource();
        await using RouterFixture router = await RouterFixture.StartAsync();
        TestTask task = await router.AddTaskAsync(handler: async http =>
        {
            http.Response.ContentType = "text/event-stream";
            await http.Response.Body.FlushAsync();
            await next.Task;
            await http.Response.WriteAsync("data: 1\n\n");
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
        });
        using HttpClient client = router.CreateClient(version);
        using (var events = new StreamReader(await client.GetStreamAsync("/")))
        {
            router.Clock.Advance(TimeSpan.FromHours(5));
            router.SetServing("a", false);
            await router.Router.UntilDrainedAsync("a", default).WaitAsync(TestTimeout);
            next.SetResult();
            Assert.Equal("data: 1", await events.ReadLineAsync().WaitAsync(TestTimeout));
        }
        await Poll.UntilAsync(() => task.Connections == 0);
    }

    [Theory]
    [InlineData("https")]
    [InlineData("http")]
    public async Task A_gRPC_call_streams_in_both_directions_and_ends_with_its_trailers(string scheme)
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        await router.AddTaskAsync(protocols: HttpProtocols.Http2, handler: static async http =>
        {
            http.Response.ContentType = "application/grpc";
            await http.Response.Body.FlushAsync();
            await http.Request.Body.CopyToAsync(http.Response.Body);
            http.Response.AppendTrailer("grpc-status", "5");
            http.Response.AppendTrailer("grpc-message", http.Request.Headers.TE);
        });
        using var channel = GrpcChannel.ForAddress($"{scheme}://{Site}", new() { HttpHandler = router.CreateHandler() });
        Marshaller<string> text = Marshallers.StringMarshaller;
        using AsyncDuplexStreamingCall<string, string> call = channel.CreateCallInvoker().AsyncDuplexStreamingCall(
            new Method<string, string>(MethodType.DuplexStreaming, "test", "Echo", text, text), null, default);
        await call.ResponseHeadersAsync.WaitAsync(TestTimeout);
        foreach (string message in new[] { "one", "two" })
        {
            await call.RequestStream.WriteAsync(message);
            Assert.True(await call.ResponseStream.MoveNext().WaitAsync(TestTimeout));
            Assert.Equal(message, call.ResponseStream.Current);
        }
        await call.RequestStream.CompleteAsync();
        RpcException end = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
        Assert.Equal((StatusCode.NotFound, "trailers"), (end.StatusCode, end.Status.Detail));
    }
}
