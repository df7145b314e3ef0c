using System.Net;
using System.Net.Http;
using System.Net.Http.Headers;
using Google.Protobuf;
using Grpc.Core;

namespace Swarmctl.Connection;

/// <summary>
/// Makes gRPC calls directly on .NET's HTTP/2 client, with the framing of <see
/// href="https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md">gRPC over HTTP/2</see>. A command makes only one call or a few:
/// setting up a gRPC channel would take longer than the call (docs/dependencies.md has the figures).
/// </summary>
/// <param name="http">The HTTP client; the caller disposes it.</param>
/// <param name="stale">Called with the reason when a manager says that its answer may be out of date.</param>
internal sealed class HttpInvoker(HttpMessageInvoker http, Action<string>? stale = null) : CallInvoker
{
    // The header in which a manager that could not ask the leader tells why its answer may be out of date.
    private const string StaleHeader = Skep.Api.Calls.ResponseHeader.Stale;

    private static readonly MediaTypeHeaderValue ContentType = new("application/grpc");

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => new(
        OneAsync(
            CallAsync(method.FullName, (IMessage)request, options.CancellationToken), method.ResponseMarshaller, options.CancellationToken),
        Task.FromResult(Metadata.Empty),
        static () => Status.DefaultSuccess,
        static () => Metadata.Empty,
        static () => { });

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        var answers = new AnswerStream<TResponse>(
            CallAsync(method.FullName, (IMessage)request, options.CancellationToken), method.ResponseMarshaller, options.CancellationToken);
        return new(
            answers, Task.FromResult(Metadata.Empty), static () => Status.DefaultSuccess, static () => Metadata.Empty, answers.Dispose);
    }

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        throw new NotSupportedException("commands do not block: call the asynchronous method");

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options)
    {
        var requests = new RequestStream<TRequest>();
        Task<ResponseMessages> call = CallAsync(method.FullName, requests.Content, options.CancellationToken);
        _ = requests.Content.WatchAsync(call);
        return new(
            requests,
            OneAsync(call, method.ResponseMarshaller, options.CancellationToken),
            Task.FromResult(Metadata.Empty),
            static () => Status.DefaultSuccess,
            static () => Metadata.Empty,
            requests.Content.End);
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options)
    {
        var requests = new RequestStream<TRequest>();
        Task<ResponseMessages> call = CallAsync(method.FullName, requests.Content, options.CancellationToken);
        _ = requests.Content.WatchAsync(call);
        var answers = new AnswerStream<TResponse>(call, method.ResponseMarshaller, options.CancellationToken);
        return new(
            requests,
            answers,
            Task.FromResult(Metadata.Empty),
            static () => Status.DefaultSuccess,
            static () => Metadata.Empty,
            () =>
            {
                requests.Content.End();
                answers.Dispose();
            });
    }

    private static async Task<TResponse> OneAsync<TResponse>(
        Task<ResponseMessages> call, Marshaller<TResponse> marshaller, CancellationToken ct)
    {
        using ResponseMessages answers = await call;
        byte[] message = await answers.NextAsync(ct)
            ?? throw ResponseMessages.Broken("the call ended well, yet without an answer", null);

        // The status follows the message; without it the call has not succeeded.
        return await answers.NextAsync(ct) is null
            ? marshaller.ContextualDeserializer(new Payload(message))
            : throw ResponseMessages.Broken("more than one answer came", null);
    }

    private Task<ResponseMessages> CallAsync(string method, IMessage message, CancellationToken ct) =>
        CallAsync(method, new ByteArrayContent(Framed(message)), ct);

    private static byte[] Framed(IMessage message)
    {
        byte[] frame = new byte[ResponseMessages.PrefixBytes + message.CalculateSize()];
        System.Buffers.Binary.BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - ResponseMessages.PrefixBytes);
        message.WriteTo(frame.AsSpan(ResponseMessages.PrefixBytes));
        return frame;
    }

    private async Task<ResponseMessages> CallAsync(string method, HttpContent content, CancellationToken ct)
    {
        content.Headers.ContentType = ContentType;
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri("http://localhost" + method))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = content,
        };
        request.Headers.TryAddWithoutValidation("te", "trailers");
        try
        {
            HttpResponseMessage response = await http.SendAsync(request, ct);
            if (stale is not null && response.Headers.NonValidated.TryGetValues(StaleHeader, out HeaderStringValues why))
            {
                stale(why.ToString());
            }
            return await ResponseMessages.OpenAsync(response, ct);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw ResponseMessages.Broken(e.Message, e);
        }
    }

    private sealed class AnswerStream<T>(
        Task<ResponseMessages> call, Marshaller<T> marshaller, CancellationToken callCancelled) : IAsyncStreamReader<T>, IDisposable
    {
        private ResponseMessages? _answers;
        private T? _current;

        public T Current =>
            _current ?? throw new InvalidOperationException("there is no answer before the first MoveNext, nor after the last");

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(callCancelled, cancellationToken);
            _answers ??= await call;
            byte[]? message = await _answers.NextAsync(either.Token);
            _current = message is null ? default : marshaller.ContextualDeserializer(new Payload(message));
            return message is not null;
        }

        public void Dispose() => _answers?.Dispose();
    }

    private sealed class RequestStream<T> : IClientStreamWriter<T>
    {
        public StreamedContent Content { get; } = new();

        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

        public async Task WriteAsync(T message, CancellationToken cancellationToken)
        {
            try
            {
                await Content.WriteAsync(Framed((IMessage)message!), cancellationToken);
            }
            catch (Exception e) when (e is HttpRequestException or IOException)
            {
                throw ResponseMessages.Broken(e.Message, e);
            }
        }

        public Task CompleteAsync()
        {
            Content.End();
            return Task.CompletedTask;
        }
    }

    /// <summary>A request's body that is written while the answer is read.</summary>
    private sealed class StreamedContent : HttpContent
    {
        private readonly TaskCompletionSource<Stream> _body = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task WriteAsync(byte[] frame, CancellationToken ct)
        {
            Stream body = await _body.Task.WaitAsync(ct);
            await body.WriteAsync(frame, ct);
            await body.FlushAsync(ct);
        }

        public void End() => _ended.TrySetResult();

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            _body.TrySetResult(stream);
            return _ended.Task;
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }

        /// <summary>If the call fails before its body is asked for, nobody can write to it.</summary>
        public async Task WatchAsync(Task call)
        {
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!call.IsCompletedSuccessfully)
            {
                _body.TrySetException(new IOException("the call has failed"));
            }
        }
    }

    private sealed class Payload(byte[] message) : DeserializationContext
    {
        public override int PayloadLength => message.Length;

        public override byte[] PayloadAsNewBuffer() => message;

        public override System.Buffers.ReadOnlySequence<byte> PayloadAsReadOnlySequence() => new(message);
    }
}
