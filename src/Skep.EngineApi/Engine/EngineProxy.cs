using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Primitives;
using Skep.EngineApi.Http;

namespace Skep.EngineApi.Engine;

/// <summary>Copies an ordinary request to the engine, and its response back. Both bodies are streamed, and have no size limit.</summary>
internal static class EngineProxy
{
    private static readonly HashSet<string> HopByHop = new(
        ["Connection", "Keep-Alive", "Transfer-Encoding", "Upgrade", "TE", "Trailer", "Expect", "Host"], StringComparer.OrdinalIgnoreCase);

    public static async Task ForwardAsync(ApiRequest r, HttpClient http, Uri target, byte[]? body)
    {
        using var request = new HttpRequestMessage(new(r.Method), target) { Content = ContentOf(r, body) };
        foreach ((string name, StringValues values) in r.Context.Request.Headers.Where(static header => !HopByHop.Contains(header.Key)))
        {
            _ = request.Headers.TryAddWithoutValidation(name, values.AsEnumerable())
                || request.Content?.Headers.TryAddWithoutValidation(name, values.AsEnumerable()) == true;
        }
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, r.Aborted);
        r.Response.StatusCode = (int)response.StatusCode;
        foreach ((string name, HeaderStringValues values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
        {
            if (!HopByHop.Contains(name))
            {
                r.Response.Headers[name] = values.ToArray();
            }
        }

        // A client uses the version in this header for all requests, also for those that Skep serves.
        if (ApiVersion.Parse(r.Response.Headers["Api-Version"]) is { } ofEngine && ApiVersion.Max.IsBefore(ofEngine))
        {
            r.Response.Headers["Api-Version"] = ApiVersion.Max.ToString();
        }
        if (r.Response.StatusCode is StatusCodes.Status204NoContent or StatusCodes.Status304NotModified)
        {
            return;
        }

        // `docker run` starts its container only after it has the headers of /wait.
        r.AllowSlowReader();
        await r.Response.Body.FlushAsync(r.Aborted);
        await response.Content.CopyToAsync(r.Response.Body, r.Aborted);
    }

    private static HttpContent? ContentOf(ApiRequest r, byte[]? body)
    {
        if (body is not null)
        {
            return new ByteArrayContent(body);
        }
        if (!EngineTunnel.HasBody(r))
        {
            return null;
        }
        r.Context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = null;
        r.Context.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        return new StreamContent(r.Context.Request.Body);
    }
}
