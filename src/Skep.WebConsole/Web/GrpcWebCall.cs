using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Skep.Access;
using Skep.Access.Accounts;
using Skep.Access.Admission;
using Skep.Access.Calls;
using Skep.Api;
using Skep.Api.Calls;

namespace Skep.WebConsole.Web;

/// <summary>One call in the gRPC-Web protocol, which passes HTTP/1.1 proxies. Its responses hide what those in JSON hide.</summary>
internal sealed class GrpcWebCall(HttpContext http)
{
    private const string ContentType = "application/grpc-web";
    private const int HeaderBytes = 5;
    private const byte Trailers = 0x80;

    public static bool IsFor(HttpContext http) => http.Request.ContentType is ContentType or $"{ContentType}+proto";

    public async Task RunAsync(UserGateway gateway, ApiMethod method, Credentials credentials, CancellationToken ct)
    {
        // Each message has a limit, and the handler of an upload limits their sum.
        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
        IMessage request = await ReadAsync(method, ct) ?? throw Refusal.Invalid("the request has no message");
        if (method.Descriptor is { IsClientStreaming: false, IsServerStreaming: false })
        {
            CallResponse response = await gateway.CallAsync(method, request, credentials, ct);
            http.Response.Headers[ResponseHeader.Stale] = response.Stale;
            await SendAsync(response.Message, ct);
            return;
        }
        await gateway.StreamAsync(method, request, ReadRestAsync(method, CancellationToken.None), SendAsync, credentials, ct);
    }

    public Task EndAsync(Status status, CancellationToken ct) => WriteAsync(
        Trailers,
        Encoding.ASCII.GetBytes($"grpc-status: {(int)status.StatusCode}\r\ngrpc-message: {Uri.EscapeDataString(status.Detail)}\r\n"),
        ct);

    private async IAsyncEnumerable<IMessage> ReadRestAsync(ApiMethod method, [EnumeratorCancellation] CancellationToken ct)
    {
        while (method.Descriptor.IsClientStreaming && await ReadOrAbortAsync(method, ct) is { } message)
        {
            yield return message;
        }
    }

    // The manager would wait for the rest of an invalid stream.
    private async Task<IMessage?> ReadOrAbortAsync(ApiMethod method, CancellationToken ct)
    {
        try
        {
            return await ReadAsync(method, ct);
        }
        catch (RpcException)
        {
            http.Abort();
            throw;
        }
    }

    // Null at the end of the request.
    private async Task<IMessage?> ReadAsync(ApiMethod method, CancellationToken ct)
    {
        try
        {
            byte[] header = new byte[HeaderBytes];
            int read = await http.Request.Body.ReadAtLeastAsync(header, HeaderBytes, throwOnEndOfStream: false, ct);
            if (read == 0)
            {
                return null;
            }
            uint length = BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(1));
            if (read < HeaderBytes || header[0] != 0 || length > ApiJson.LargestRequestBytes)
            {
                throw Refusal.Invalid($"expected an uncompressed message of at most {ApiJson.LargestRequestBytes} bytes");
            }
            byte[] message = new byte[length];
            await http.Request.Body.ReadExactlyAsync(message, ct);

            // A leader of a later release must not act on fields that this manager's rules have not seen.
            return method.Descriptor.InputType.Parser.WithDiscardUnknownFields(true).ParseFrom(message);
        }
        catch (IOException e)
        {
            throw Refusal.Invalid($"expected a {method.Descriptor.InputType.Name}: {e.Message}");
        }
    }

    private Task SendAsync(IMessage message, CancellationToken ct) => WriteAsync(0, MessageJson.Redact(message).ToByteArray(), ct);

    private async Task WriteAsync(byte flags, byte[] content, CancellationToken ct)
    {
        byte[] frame = [flags, 0, 0, 0, 0, .. content];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), content.Length);
        http.Response.ContentType ??= ContentType;
        await http.Response.Body.WriteAsync(frame, ct);
    }
}
