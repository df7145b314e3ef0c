using System.Net;
using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Skep.Router.Requests;

/// <summary>Copies the headers of the task's response.</summary>
internal static class ResponseHeaders
{
    public static void Copy(HttpResponseMessage response, IHeaderDictionary target)
    {
        HttpHeadersNonValidated headers = response.Headers.NonValidated;
        string connection = headers.TryGetValues("Connection", out HeaderStringValues listed) ? listed.ToString() : "";
        Copy(headers, target, connection);
        Copy(response.Content.Headers.NonValidated, target, connection: "");
        if (response.StatusCode is < HttpStatusCode.OK or HttpStatusCode.NoContent or HttpStatusCode.ResetContent
            || headers.Contains("Transfer-Encoding"))
        {
            target.ContentLength = null;
        }
    }

    private static void Copy(HttpHeadersNonValidated source, IHeaderDictionary target, string connection)
    {
        foreach ((string name, HeaderStringValues values) in source)
        {
            if (!HeaderText.IsHopByHop(name) && (connection.Length == 0 || !HeaderText.Lists(connection, name)))
            {
                target[name] = values.Count == 1 ? values.ToString() : Repeated(name, values);
            }
        }
    }

    // RFC 9110, section 8.6: equal lengths count as one. Kestrel rejects different ones.
    private static StringValues Repeated(string name, HeaderStringValues values) =>
        name == "Content-Length" ? new StringValues([.. values.Distinct()]) : new StringValues([.. values]);
}
