using System.Buffers.Binary;
using System.Net;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Swarmctl.Connection;

namespace Swarmctl.Tests.Connection;

/// <summary>How calls handle a server's response, well-formed or not.</summary>
public sealed class Responses_of_a_manager
{
    [Fact]
    public async Task A_call_is_framed_as_gRPC_has_it()
    {
        var server = new Server(Ok([.. Framed(new ListNodesResponse())]));
        await server.Control.ListNodesAsync(new() { Filters = new() { Names = { "node-1" } } });

        Assert.Equal(HttpMethod.Post, server.Request!.Method);
        Assert.Equal("/docker.swarmkit.v1.Control/ListNodes", server.Request.RequestUri!.AbsolutePath);
        Assert.Equal("application/grpc", server.ContentType);
        Assert.Equal("trailers", server.Request.Headers.TE.ToString());
        Assert.Equal(Framed(new ListNodesRequest { Filters = new() { Names = { "node-1" } } }), server.Body);
    }

    [Fact]
    public async Task A_status_in_the_headers_is_the_calls_error()
    {
        var response = new HttpResponseMessage(HttpStatusCode.OK);
        response.Headers.Add("grpc-status", "5");
        response.Headers.Add("grpc-message", "node n%C3%B6 not found%21");
        Status status = await FailureAsync(response);
        Assert.Equal(new Status(StatusCode.NotFound, "node nö not found!"), status);
    }

    [Fact]
    public async Task A_failure_after_a_message_is_a_failure() =>
        Assert.Equal(StatusCode.Aborted, (await FailureAsync(Ok(Framed(new ListNodesResponse()), status: "10"))).StatusCode);

    [Theory]
    [InlineData("", "0")]
    [InlineData("0000", "0")]
    [InlineData("0100000000", "0")]
    [InlineData("00ffffffff", "0")]
    [InlineData("000000000501", "0")]
    [InlineData("00000000000000000000", "0")]
    [InlineData("0000000000", null)]
    [InlineData("0000000000", "many")]
    public async Task A_malformed_response_is_an_error(string body, string? status) =>
        Assert.NotEmpty((await FailureAsync(Ok(Convert.FromHexString(body), status))).Detail);

    [Theory]
    [InlineData(StatusCode.Cancelled, true)]
    [InlineData(StatusCode.Cancelled, false)]
    [InlineData(StatusCode.DeadlineExceeded, true)]
    [InlineData(StatusCode.DeadlineExceeded, false)]
    public async Task A_call_that_the_manager_aborts_is_an_error_and_not_an_interrupt(StatusCode code, bool isInHeaders)
    {
        HttpResponseMessage Aborted()
        {
            HttpResponseMessage response = Ok([], status: null);
            (isInHeaders ? response.Headers : response.TrailingHeaders).Add("grpc-status", $"{(int)code}");
            (isInHeaders ? response.Headers : response.TrailingHeaders).Add("grpc-message", "too%20late");
            return response;
        }

        Assert.Equal(new Status(code, "too late"), await FailureAsync(Aborted()));
        using AsyncServerStreamingCall<SubscribeLogsMessage> call = new Logs.LogsClient(new Server(Aborted()).Invoker).SubscribeLogs(new());
        Assert.Equal(new Status(code, "too late"), (await Assert.ThrowsAsync<RpcException>(call.ResponseStream.MoveNext)).Status);
    }

    [Fact]
    public async Task A_broken_connection_is_reported_as_unavailable()
    {
        var body = new System.IO.Pipelines.Pipe();
        await body.Writer.CompleteAsync(new IOException("reset"));
        Status failure = await FailureAsync(new HttpResponseMessage { Content = new StreamContent(body.Reader.AsStream()) });
        Assert.Equal(
            (StatusCode.Unavailable, "the manager closed the connection before it responded"), (failure.StatusCode, failure.Detail));
    }

    [Fact]
    public async Task A_large_stale_response_is_returned_with_its_reason()
    {
        HttpResponseMessage response = Ok(Framed(new ListNodesResponse { Nodes = { new Node { Id = new string('n', 5 << 20) } } }));
        response.Headers.Add(Skep.Api.Calls.ResponseHeader.Stale, "no leader");
        var server = new Server(response);
        Assert.Single((await server.Control.ListNodesAsync(new())).Nodes);
        Assert.Equal(["no leader"], server.Stale);
    }

    [Fact]
    public async Task A_server_without_gRPC_is_reported_with_its_HTTP_status() =>
        Assert.Equal(
            "the server at this socket is not a manager: it responded with HTTP status 404",
            (await FailureAsync(new HttpResponseMessage(HttpStatusCode.NotFound))).Detail);

    [Fact]
    public async Task A_stream_gives_its_messages_in_order_and_ends()
    {
        var first = new SubscribeLogsMessage { Messages = { new LogMessage { Data = ByteString.CopyFromUtf8("one") } } };
        var second = new SubscribeLogsMessage { Messages = { new LogMessage { Data = ByteString.CopyFromUtf8("two") } } };
        var server = new Server(Ok([.. Framed(first), .. Framed(second)]));
        using AsyncServerStreamingCall<SubscribeLogsMessage> call = new Logs.LogsClient(server.Invoker).SubscribeLogs(new());
        var all = new List<SubscribeLogsMessage>();
        while (await call.ResponseStream.MoveNext(default))
        {
            all.Add(call.ResponseStream.Current);
        }
        Assert.Equal([first, second], all);
    }

    [Fact]
    public async Task A_cancelled_call_says_so()
    {
        var server = new Server(Ok([]));
        using var cancelled = new CancellationTokenSource();
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            async () => await server.Control.ListNodesAsync(new(), cancellationToken: cancelled.Token));
    }

    [Fact]
    public async Task A_read_does_not_wait_forever_for_a_frozen_manager()
    {
        var time = new FakeTimeProvider();
        using var handler = new ManagerHandler(new FrozenServer(), static _ => { }) { Time = time };
        CallInvoker invoker = handler.CreateInvoker();
        Task write = new Control.ControlClient(invoker).UpdateNodeAsync(new()).ResponseAsync;
        Task[] reads =
        [
            new Control.ControlClient(invoker).ListServicesAsync(new()).ResponseAsync,
            new Skep.V1.Lists.ListsClient(invoker).CountsAsync(new()).ResponseAsync,
            new Skep.V1.Plans.PlansClient(invoker).PlanAsync(new()).ResponseAsync,
        ];

        await Poll.UntilAsync("the reads have failed", () =>
        {
            time.Advance(ManagerHandler.ReadTimeout);
            return reads.All(static read => read.IsCompleted);
        });

        foreach (Task read in reads)
        {
            Assert.Contains("has not responded within 2 minutes", (await Assert.ThrowsAsync<RpcException>(() => read)).Status.Detail);
        }
        Assert.False(write.IsCompleted);
    }

    private static byte[] Framed(IMessage message)
    {
        byte[] frame = new byte[5 + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.CalculateSize());
        message.WriteTo(frame.AsSpan(5));
        return frame;
    }

    private static HttpResponseMessage Ok(byte[] body, string? status = "0")
    {
        var response = new HttpResponseMessage(HttpStatusCode.OK) { Content = new ByteArrayContent(body) };
        if (status is not null)
        {
            response.TrailingHeaders.Add("grpc-status", status);
        }
        return response;
    }

    private static async Task<Status> FailureAsync(HttpResponseMessage response) =>
        (await Assert.ThrowsAsync<RpcException>(async () => await new Server(response).Control.ListNodesAsync(new()))).Status;

    private sealed class FrozenServer : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            new TaskCompletionSource<HttpResponseMessage>().Task.WaitAsync(cancellationToken);
    }

    private sealed class Server : HttpMessageHandler
    {
        private readonly HttpResponseMessage _response;

        public Server(HttpResponseMessage response)
        {
            _response = response;
            Invoker = new ManagerHandler(this, Stale.Add).CreateInvoker();
            Control = new(Invoker);
        }

        public CallInvoker Invoker { get; }

        public List<string> Stale { get; } = [];

        public Control.ControlClient Control { get; }

        public HttpRequestMessage? Request { get; private set; }

        public string? ContentType { get; private set; }

        public byte[] Body { get; private set; } = [];

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            cancellationToken.ThrowIfCancellationRequested();
            (_response.Version, _response.Content.Headers.ContentType) = (HttpVersion.Version20, new("application/grpc"));
            Request = request;
            ContentType = request.Content!.Headers.ContentType!.ToString();
            Body = await request.Content.ReadAsByteArrayAsync(cancellationToken);
            return _response;
        }
    }
}
