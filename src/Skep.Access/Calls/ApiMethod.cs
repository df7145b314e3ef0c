using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Skep.Access.Rules;
using Skep.Api;

namespace Skep.Access.Calls;

/// <summary>A gRPC method with its rule. Descriptors are built on first use, so a manager without users' calls never loads them.</summary>
public sealed class ApiMethod(string package, string service, string method, Func<ServiceDescriptor> describe, CallRule rule)
{
    /// <summary>The name in URLs and in the audit log, such as <c>Control/GetService</c>.</summary>
    public string Name { get; } = $"{service}/{method}";

    /// <summary>The full name in gRPC's form, <c>/package.Service/Method</c>.</summary>
    public string Path { get; } = $"/{package}.{service}/{method}";

    /// <summary>Its row of the catalogue.</summary>
    public CallRule Rule => rule;

    /// <summary>The types of its request and response.</summary>
    public MethodDescriptor Descriptor => field ??= describe().FindMethodByName(method);

    /// <summary>What a user needs to call it; null if no user may.</summary>
    public string? Needs => rule.Users == UserRule.Closed ? null : rule.Users.Needs;

    /// <summary>Whether it is the one method that needs no session.</summary>
    public bool IsLogIn => rule.Users == UserRule.LogIn;

    // On the wire, any stream is a duplex call.
    internal Method<IMessage, IMessage> Call => field ??= new(
        Descriptor.IsServerStreaming || Descriptor.IsClientStreaming ? MethodType.DuplexStreaming : MethodType.Unary,
        Descriptor.Service.FullName,
        method,
        MarshallerOf(Descriptor.InputType),
        MarshallerOf(Descriptor.OutputType));

    /// <summary>Reads a request; an empty text is an empty request.</summary>
    /// <exception cref="RpcException">It is not JSON of the request's type.</exception>
    public IMessage ParseRequest(string json)
    {
        try
        {
            return MessageJson.Parser.Parse(string.IsNullOrWhiteSpace(json) ? "{}" : json, Descriptor.InputType);
        }
        catch (Exception e) when (e is IOException or InvalidOperationException or ArgumentException or FormatException)
        {
            throw Refusal.Invalid($"expected a {Descriptor.InputType.Name} as JSON: {LogText.Printable(e.Message)}");
        }
    }

    private static Marshaller<IMessage> MarshallerOf(MessageDescriptor type) =>
        Marshallers.Create<IMessage>(static message => message.ToByteArray(), type.Parser.ParseFrom);
}
