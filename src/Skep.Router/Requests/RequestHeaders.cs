using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Skep.Router.Requests;

/// <summary>Writes the headers of the request to the task.</summary>
internal static class RequestHeaders
{
    /// <remarks>The router's own headers are added after the filters, so the client's Connection header cannot remove them.</remarks>
    public static void Copy(Exchange exchange, HttpRequestMessage request, bool replacesHost)
    {
        IHeaderDictionary source = exchange.Http.Request.Headers;
        string connection = source.Connection.ToString();
        if (!replacesHost && exchange.Host.Header.Length > 0)
        {
            request.Headers.TryAddWithoutValidation("Host", exchange.Host.Header);
        }
        foreach ((string name, StringValues values) in source)
        {
            if (IsPassedOn(exchange, name, connection))
            {
                Add(request, name, values);
            }
        }
        if (request.Content is not null && source.TransferEncoding.Count == 0 && source.ContentLength is { } length)
        {
            request.Content.Headers.ContentLength = length;
        }
        if (source.TE.Count > 0 && request.Version.Major == 2 && HeaderText.Lists(source.TE.ToString(), "trailers"))
        {
            request.Headers.TryAddWithoutValidation("TE", "trailers");
        }

        ForwardedHeaders.Add(exchange, request.Headers);
        foreach (HeaderEdit edit in exchange.RequestEdits)
        {
            if (!edit.Appends && request.Headers.NonValidated.Contains(edit.Name))
            {
                request.Headers.Remove(edit.Name);
            }
            else if (!edit.Appends && request.Content?.Headers.NonValidated.Contains(edit.Name) == true)
            {
                request.Content.Headers.Remove(edit.Name);
            }
            if (edit.Value.Length > 0)
            {
                Add(request, edit.Name, edit.Value);
            }
        }
    }

    private static bool IsPassedOn(Exchange exchange, string name, string connection)
    {
        // CGI servers turn a Proxy header into the variable HTTP_PROXY (CVE-2016-5385).
        if (HeaderText.IsFraming(name) || name.Equals("Host", StringComparison.OrdinalIgnoreCase)
            || name.Equals("Proxy", StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }
        string hyphenated = HeaderText.Hyphenated(name);
        bool isRespelled = !ReferenceEquals(hyphenated, name);
        if (ForwardedHeaders.Includes(hyphenated))
        {
            // A trusted proxy has vouched only for the usual spelling.
            return exchange.Client.IsTrusted && !isRespelled;
        }
        foreach (HeaderEdit edit in exchange.RequestEdits)
        {
            if (HeaderText.Hyphenated(edit.Name).Equals(hyphenated, StringComparison.OrdinalIgnoreCase))
            {
                return false;
            }
        }
        return connection.Length == 0 || !HeaderText.Lists(connection, name);
    }

    private static void Add(HttpRequestMessage request, string name, StringValues values)
    {
        // HTTP/2 clients split their cookies, and HttpClient would join them with commas.
        string value = values.Count > 1 && name.Equals("Cookie", StringComparison.OrdinalIgnoreCase)
            ? string.Join("; ", values.ToArray())
            : values.ToString();
        if (!request.Headers.TryAddWithoutValidation(name, value))
        {
            // It describes a body, like Content-Type, or its name is invalid and it is dropped.
            (request.Content ??= new ByteArrayContent([])).Headers.TryAddWithoutValidation(name, value);
        }
    }
}
