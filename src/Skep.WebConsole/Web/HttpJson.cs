using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Skep.Access;
using Skep.Api;

namespace Skep.WebConsole.Web;

/// <summary>Reads and writes the JSON bodies of the REST API.</summary>
internal static class HttpJson
{
    private const string Json = "application/json; charset=utf-8";

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <summary>Reads a body in UTF-8, or in the encoding that its byte order mark names.</summary>
    public static async Task<string> ReadAsync(HttpContext http, int largestBytes)
    {
        // No form of another site can send this type.
        if (!http.Request.HasJsonContentType())
        {
            throw Refusal.Invalid("expected the header 'Content-Type: application/json'");
        }
        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = largestBytes;
        try
        {
            using var reader = new StreamReader(http.Request.Body, StrictUtf8);
            return await reader.ReadToEndAsync(http.RequestAborted);
        }
        catch (BadHttpRequestException e)
        {
            throw Refusal.Invalid(e.Message);
        }
        catch (DecoderFallbackException)
        {
            throw Refusal.Invalid("the request is not in UTF-8: save it in that encoding");
        }
    }

    public static Task SendAsync(HttpContext http, IMessage message)
    {
        http.Response.ContentType = Json;
        return http.Response.WriteAsync(MessageJson.Format(message) + "\n", http.RequestAborted);
    }

    /// <summary>Sends an object as one line.</summary>
    public static async Task SendAsync(HttpContext http, Action<Utf8JsonWriter> writeMembers, CancellationToken ct)
    {
        http.Response.ContentType ??= Json;
        await http.Response.Body.WriteAsync((byte[])[.. ApiJson.Object(writeMembers).Span, (byte)'\n'], ct);
    }

    /// <summary>Sends an error: as the response, or as the last line of a stream.</summary>
    public static Task SendAsync(HttpContext http, Status error)
    {
        if (http.Response.HasStarted)
        {
            return SendAsync(http, json => json.WriteError(error), http.RequestAborted);
        }
        (http.Response.StatusCode, http.Response.ContentType) = (HttpStatusOf(error.StatusCode), Json);
        return SendAsync(http, json => json.WriteStatus(error), http.RequestAborted);
    }

    private static int HttpStatusOf(StatusCode code) => code switch
    {
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange => StatusCodes.Status400BadRequest,
        StatusCode.Unauthenticated => StatusCodes.Status401Unauthorized,
        StatusCode.PermissionDenied => StatusCodes.Status403Forbidden,
        StatusCode.NotFound => StatusCodes.Status404NotFound,
        StatusCode.AlreadyExists or StatusCode.Aborted => StatusCodes.Status409Conflict,
        StatusCode.ResourceExhausted => StatusCodes.Status429TooManyRequests,
        StatusCode.Unimplemented => StatusCodes.Status501NotImplemented,
        StatusCode.Unavailable => StatusCodes.Status503ServiceUnavailable,
        StatusCode.DeadlineExceeded => StatusCodes.Status504GatewayTimeout,
        _ => StatusCodes.Status500InternalServerError,
    };
}
