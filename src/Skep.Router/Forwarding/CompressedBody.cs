using System.IO.Compression;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using Skep.Router.Requests;
using Skep.V1;

namespace Skep.Router.Forwarding;

/// <summary>Compresses a task's response on its way to the client. Each part is sent at once, so that streams keep flowing.</summary>
internal sealed class CompressedBody : AsyncStream
{
    // They are compressed already, or have a framing of their own.
    private static readonly string[] Incompressible =
    [
        "image/jpeg", "image/png", "image/gif", "image/webp", "image/avif", "video/", "audio/", "font/woff", "application/zip",
        "application/gzip", "application/x-gzip", "application/zstd", "application/grpc", "text/event-stream",
    ];

    private readonly HttpResponse _response;
    private readonly Stream _client;
    private readonly Stream _encoder;
    private readonly MemoryStream _encoded = new();

    private CompressedBody(HttpResponse response, string encoding)
    {
        (_response, _client) = (response, response.Body);
        _encoder = encoding == "gzip"
            ? new GZipStream(_encoded, new ZLibCompressionOptions { CompressionLevel = 4 }, leaveOpen: true)
            : new BrotliStream(_encoded, CompressionLevel.Fastest, leaveOpen: true);
        response.Headers.ContentEncoding = encoding;
        response.Headers.AcceptRanges = StringValues.Empty;
        (response.ContentLength, response.Body) = (null, this);
    }

    public override bool CanWrite => true;

    /// <summary>Takes the place of the response's body until it is disposed; null if the response is not to be compressed.</summary>
    public static CompressedBody? Begin(HttpContext http, HttpRoute.Types.Compression spec)
    {
        if (!IsCompressible(http.Response, spec))
        {
            return null;
        }
        http.Response.Headers.Append(HeaderNames.Vary, HeaderNames.AcceptEncoding);
        return !HttpMethods.IsHead(http.Request.Method) && EncodingFor(http.Request) is { } encoding ? new(http.Response, encoding) : null;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _encoded.SetLength(0);
        _encoder.Write(buffer.Span);
        _encoder.Flush();
        return SendAsync(cancellationToken);
    }

    /// <summary>Sends the end of the encoding. A response that the task has broken off must not get one.</summary>
    public ValueTask CompleteAsync()
    {
        _encoded.SetLength(0);
        _encoder.Dispose();
        return SendAsync(CancellationToken.None);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _response.Body = _client;
            _encoder.Dispose();
            _encoded.Dispose();
        }
        base.Dispose(disposing);
    }

    private static bool IsCompressible(HttpResponse response, HttpRoute.Types.Compression spec)
    {
        string type = response.ContentType ?? "";
        bool Lists(IEnumerable<string> types) => types.Any(listed => type.StartsWith(listed, StringComparison.OrdinalIgnoreCase));
        return response.StatusCode is >= 200 and not (204 or 205 or 206 or 304)
            && !(response.ContentLength < Math.Max(spec.MinBytes, 1))
            && response.Headers.ContentEncoding.Count == 0
            && !HeaderText.Lists(response.Headers.CacheControl.ToString(), "no-transform")
            && !Lists(Incompressible) && !Lists(spec.ExcludedTypes) && (spec.IncludedTypes.Count == 0 || Lists(spec.IncludedTypes));
    }

    private static string? EncodingFor(HttpRequest request)
    {
        IList<StringWithQualityHeaderValue> accepted = request.GetTypedHeaders().AcceptEncoding;
        double QualityOf(string encoding) =>
            accepted.FirstOrDefault(a => a.Value.Equals(encoding, StringComparison.OrdinalIgnoreCase)) is { } found
                ? found.Quality ?? 1
                : 0;
        (double gzip, double brotli) = (QualityOf("gzip"), QualityOf("br"));
        if (brotli > gzip)
        {
            return "br";
        }
        return gzip > 0 ? "gzip" : null;
    }

    private ValueTask SendAsync(CancellationToken ct) => _client.WriteAsync(_encoded.GetBuffer().AsMemory(0, (int)_encoded.Length), ct);
}
