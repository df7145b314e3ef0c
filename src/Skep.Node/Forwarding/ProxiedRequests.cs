using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Skep.Identity.Authorization;
using Skep.Node.Addresses;
using Skep.Node.Proxy;
using Skep.V1;
using Method = Skep.V1.ProxiedCall.Types.Method;

namespace Skep.Node.Forwarding;

/// <summary>Passes agents' gRPC requests to the <see cref="SessionProxy"/> without decoding their messages.</summary>
/// <param name="stopping">Ends all calls, so that the agents move to another manager at once.</param>
internal sealed class ProxiedRequests(SessionProxy proxy, CancellationToken stopping)
{
    // Larger requests would delay the heartbeats in their batch, so they are forwarded.
    private const int MaxRequestBytes = 512 * 1024;

    // gRPC's framing: a flag for compression, and the length.
    private const int PrefixBytes = 5;

    /// <inheritdoc cref="SessionProxy.IsBypassed"/>
    public bool IsBypassed => proxy.IsBypassed || stopping.IsCancellationRequested;

    /// <summary>Responds to a call that has been admitted. False if the proxy cannot carry the request, which is then unread.</summary>
    public async Task<bool> TryRespondAsync(HttpContext http, Method method, CancellationToken timeout)
    {
        PipeReader body = http.Request.BodyReader;
        ReadResult read = await body.ReadAtLeastAsync(PrefixBytes, timeout);
        if (LengthOf(read.Buffer) is not { } length)
        {
            body.AdvanceTo(read.Buffer.Start);
            return false;
        }
        while (!read.IsCompleted && read.Buffer.Length <= PrefixBytes + length)
        {
            body.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            read = await body.ReadAsync(timeout);
        }
        byte[] message = read.Buffer.Slice(PrefixBytes).ToArray();
        body.AdvanceTo(read.Buffer.End);
        if (message.Length == length)
        {
            await RespondAsync(http, method, UnsafeByteOperations.UnsafeWrap(message));
        }
        else
        {
            GrpcRefusal.Write(http, StatusCode.Internal, $"the request has {message.Length} bytes; expected one message of {length}");
        }
        return true;
    }

    private static int? LengthOf(ReadOnlySequence<byte> request)
    {
        var reader = new SequenceReader<byte>(request);
        return reader.IsNext(0, advancePast: true) && reader.TryReadBigEndian(out int length) && length is >= 0 and <= MaxRequestBytes
            ? length
            : null;
    }

    private async Task RespondAsync(HttpContext http, Method method, ByteString request)
    {
        var call = new AgentCall(method, (CallerIdentity)http.Items[CallerIdentity.UserStateKey]!, request)
        {
            LocalAddress = method == Method.Session ? LocalAddress.Of(http.Connection) : null,
        };
        HttpResponse response = http.Response;
        response.ContentType = "application/grpc";
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        ProxiedResponse end;
        try
        {
            end = await proxy.CallAsync(call, SendAsync, ending.Token);
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            end = AgentCall.End(StatusCode.Unavailable, "this manager is shutting down");
        }
        if (!response.HasStarted && !end.HasMessage)
        {
            GrpcRefusal.Write(http, (StatusCode)end.StatusCode, end.StatusDetail);
            return;
        }
        response.AppendTrailer(HeaderNames.GrpcStatus, end.StatusCode.ToString(CultureInfo.InvariantCulture));
        if (end.HasMessage)
        {
            // Not flushed, so that headers, message and trailers share a packet.
            await WriteAsync(response, end.Message);
        }
        else
        {
            response.AppendTrailer(HeaderNames.GrpcMessage, Uri.EscapeDataString(end.StatusDetail));
        }

        async Task SendAsync(ByteString message)
        {
            await WriteAsync(response, message);
            await response.BodyWriter.FlushAsync(ending.Token);
        }
    }

    private static async Task WriteAsync(HttpResponse response, ByteString message)
    {
        await response.StartAsync();
        Span<byte> prefix = response.BodyWriter.GetSpan(PrefixBytes);
        prefix[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], message.Length);
        response.BodyWriter.Advance(PrefixBytes);
        response.BodyWriter.Write(message.Span);
    }
}
