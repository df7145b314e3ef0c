using Grpc.Core;

namespace Skep.Api.Calls;

/// <summary>
/// Turns a gRPC method into one whose messages are objects. For each pair of message types, a native binary would construct gRPC's generic
/// types at run time, which takes milliseconds.
/// </summary>
public static class UntypedMethod
{
    public static Method<object, object> Of<TRequest, TResponse>(Method<TRequest, TResponse> method)
        where TRequest : class
        where TResponse : class =>
        new(method.Type, method.ServiceName, method.Name, Untyped(method.RequestMarshaller), Untyped(method.ResponseMarshaller));

    private static Marshaller<object> Untyped<T>(Marshaller<T> typed)
        where T : class => new((message, context) => typed.ContextualSerializer((T)message, context), typed.ContextualDeserializer);
}
