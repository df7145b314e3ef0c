using Grpc.Core;
using Grpc.Core.Interceptors;
using Skep.Api.Calls;

namespace Swarmctl.Connection;

/// <summary>
/// Reports every transport failure as UNAVAILABLE with a message for users, and the caller's own cancellation as <see
/// cref="OperationCanceledException"/>. The channel's option for the latter would also hide errors of the manager.
/// </summary>
/// <param name="channel">What it intercepts. Unary calls go there directly, as an <see cref="UntypedMethod"/>.</param>
internal sealed class CallFailures(CallInvoker channel) : Interceptor
{
    public static RpcException Unavailable(string message, Exception cause) => new(new Status(StatusCode.Unavailable, message, cause));

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        AsyncUnaryCall<object> call = Send();
        return new(ResponseAsync(), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);

        AsyncUnaryCall<object> Send() => channel.AsyncUnaryCall(UntypedMethod.Of(context.Method), context.Host, context.Options, request);

        async Task<TResponse> ResponseAsync() => (TResponse)await ResponseToAsync(request, call, Send, context.Options);
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation)
    {
        AsyncServerStreamingCall<TResponse> call = continuation(request, context);
        var responses = new Reader<TResponse>(call.ResponseStream, context.Options);
        return new(responses, call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
    }

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context, AsyncClientStreamingCallContinuation<TRequest, TResponse> continuation)
    {
        AsyncClientStreamingCall<TRequest, TResponse> call = continuation(context);
        var requests = new Writer<TRequest>(call.RequestStream, context.Options);
        Task<TResponse> response = ResultAsync(call.ResponseAsync, context.Options);
        return new(requests, response, call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context, AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation)
    {
        AsyncDuplexStreamingCall<TRequest, TResponse> call = continuation(context);
        var requests = new Writer<TRequest>(call.RequestStream, context.Options);
        var responses = new Reader<TResponse>(call.ResponseStream, context.Options);
        return new(requests, responses, call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
    }

    private static async Task<object> ResponseToAsync(
        object request, AsyncUnaryCall<object> call, Func<AsyncUnaryCall<object>> send, CallOptions options)
    {
        try
        {
            return await ResultAsync(call.ResponseAsync, options);
        }
        catch (RpcException e) when (RepeatableWrites.MayRepeat(request, e))
        {
            return await RepeatableWrites.RepeatAsync(request, e, () => ResultAsync(send().ResponseAsync, options));
        }
    }

    private static async Task<T> ResultAsync<T>(Task<T> step, CallOptions call, CancellationToken ct = default)
    {
        await TranslateAsync(step, call, ct);
        return await step;
    }

    private static async Task TranslateAsync(Task step, CallOptions call, CancellationToken ct)
    {
        try
        {
            await step;
        }
        catch (Exception e) when (e is RpcException or HttpRequestException or IOException)
        {
            ct.ThrowIfCancellationRequested();
            call.CancellationToken.ThrowIfCancellationRequested();
            switch ((e as RpcException)?.Status.DebugException ?? e)
            {
                case HttpRequestException cause: throw Unavailable(cause.Message, cause);
                case IOException cause: throw Unavailable("the manager closed the connection before it responded", cause);
                default: throw;
            }
        }
    }

    private sealed class Reader<T>(IAsyncStreamReader<T> inner, CallOptions call) : IAsyncStreamReader<T>
    {
        public T Current => inner.Current;

        public Task<bool> MoveNext(CancellationToken cancellationToken) =>
            ResultAsync(inner.MoveNext(cancellationToken), call, cancellationToken);
    }

    private sealed class Writer<T>(IClientStreamWriter<T> inner, CallOptions call) : IClientStreamWriter<T>
    {
        public WriteOptions? WriteOptions { get => inner.WriteOptions; set => inner.WriteOptions = value; }

        public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

        public async Task WriteAsync(T message, CancellationToken cancellationToken)
        {
            try
            {
                await TranslateAsync(inner.WriteAsync(message, cancellationToken), call, cancellationToken);
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.OK or StatusCode.Cancelled)
            {
                throw new CallEndedException(e);
            }
        }

        public Task CompleteAsync() => inner.CompleteAsync();
    }
}

/// <summary>A write came after the manager had ended the call, as on a closed socket. The response has the outcome.</summary>
internal sealed class CallEndedException(RpcException cause) : IOException("the manager has ended the call", cause);
