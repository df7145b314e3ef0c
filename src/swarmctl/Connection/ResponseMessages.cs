using System.Buffers.Binary;
using System.Net;
using System.Net.Http;
using System.Net.Http.Headers;
using Grpc.Core;

namespace Swarmctl.Connection;

/// <summary>The response to one gRPC call: its messages, one by one, and the status after them.</summary>
internal sealed class ResponseMessages : IDisposable
{
    /// <summary>The bytes before each message: one tells whether it is compressed, four hold its length, big-endian.</summary>
    public const int PrefixBytes = 5;

    private readonly HttpResponseMessage _response;
    private readonly Stream _body;
    private readonly byte[] _prefix = new byte[PrefixBytes];

    private ResponseMessages(HttpResponseMessage response, Stream body)
    {
        _response = response;
        _body = body;
    }

    /// <summary>The error for a connection that broke off, or for a response that no gRPC server sends.</summary>
    public static RpcException Broken(string what, Exception? why) => new(new Status(StatusCode.Unavailable, what, why));

    public static async Task<ResponseMessages> OpenAsync(HttpResponseMessage response, CancellationToken ct)
    {
        if (response.StatusCode != HttpStatusCode.OK)
        {
            using (response)
            {
                throw Broken($"the server at this socket is not a manager: it answered with HTTP status {(int)response.StatusCode}", null);
            }
        }
        return new ResponseMessages(response, await response.Content.ReadAsStreamAsync(ct));
    }

    /// <summary>The next message; null after the last one of a call that succeeded.</summary>
    /// <exception cref="RpcException">The call failed, or the connection broke off.</exception>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public async Task<byte[]?> NextAsync(CancellationToken ct)
    {
        try
        {
            int read = await _body.ReadAtLeastAsync(_prefix, PrefixBytes, throwOnEndOfStream: false, ct);
            if (read == 0)
            {
                EnsureSuccess();
                return null;
            }
            int length = BinaryPrimitives.ReadInt32BigEndian(_prefix.AsSpan(1));
            if (read < PrefixBytes || _prefix[0] != 0 || length < 0)
            {
                throw Broken("the answer is not a sequence of uncompressed messages of up to 2 GiB", null);
            }
            byte[] message = GC.AllocateUninitializedArray<byte>(length);
            await _body.ReadExactlyAsync(message, ct);
            return message;
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            throw Broken("the manager closed the connection before it had answered", e);
        }
    }

    public void Dispose()
    {
        _body.Dispose();
        _response.Dispose();
    }

    private void EnsureSuccess()
    {
        // If a call fails before its first message, the status is among the response headers.
        string? status = Header(_response.TrailingHeaders, "grpc-status") ?? Header(_response.Headers, "grpc-status");
        if (!int.TryParse(status, out int code))
        {
            throw Broken("the answer ended without a status", null);
        }
        if (code != 0)
        {
            string? message = Header(_response.TrailingHeaders, "grpc-message") ?? Header(_response.Headers, "grpc-message");
            throw new RpcException(new Status((StatusCode)code, Uri.UnescapeDataString(message ?? "")));
        }
    }

    private static string? Header(HttpResponseHeaders headers, string name) =>
        headers.NonValidated.TryGetValues(name, out HeaderStringValues values) ? values.ToString() : null;
}
