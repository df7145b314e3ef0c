using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.AspNetCore.Routing;
using Skep.Api.Calls;

namespace Skep.Node.Services;

/// <summary>Binds each method of a gRPC service's instance as an <see cref="UntypedMethod"/>, which halves a manager's start.</summary>
/// <remarks>The generic code here has no async methods, whose types would be constructed at run time too.</remarks>
internal sealed class UntypedBinder(ServiceMethodProviderContext<GrpcServices> server) : ServiceBinderBase
{
    private static readonly object[] Metadata = [new HttpMethodMetadata(["POST"])];

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler) =>
        server.AddUnaryMethod(
            UntypedMethod.Of(method), Metadata,
            (_, request, context) => AwaitAsync(handler!((TRequest)request, context), ResultOf<TResponse>));

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ClientStreamingServerMethod<TRequest, TResponse>? handler) =>
        server.AddClientStreamingMethod(
            UntypedMethod.Of(method), Metadata,
            (_, requests, context) => AwaitAsync(handler!(new Reader<TRequest>(requests), context), ResultOf<TResponse>));

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler) =>
        server.AddServerStreamingMethod(
            UntypedMethod.Of(method), Metadata,
            (_, request, responses, context) => handler!((TRequest)request, new Writer<TResponse>(responses), context));

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler) =>
        server.AddDuplexStreamingMethod(
            UntypedMethod.Of(method), Metadata,
            (_, requests, responses, context) => handler!(new Reader<TRequest>(requests), new Writer<TResponse>(responses), context));

    private static async Task<object> AwaitAsync(Task call, Func<Task, object> resultOf)
    {
        await call;
        return resultOf(call);
    }

    private static object ResultOf<T>(Task completed)
        where T : class => ((Task<T>)completed).Result;

    private sealed class Reader<T>(IAsyncStreamReader<object> messages) : IAsyncStreamReader<T>
    {
        public T Current => (T)messages.Current;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => messages.MoveNext(cancellationToken);
    }

    private sealed class Writer<T>(IServerStreamWriter<object> messages) : IServerStreamWriter<T>
        where T : class
    {
        public WriteOptions? WriteOptions
        {
            get => messages.WriteOptions;
            set => messages.WriteOptions = value;
        }

        public Task WriteAsync(T message) => messages.WriteAsync(message);

        public Task WriteAsync(T message, CancellationToken cancellationToken) => messages.WriteAsync(message, cancellationToken);
    }
}
