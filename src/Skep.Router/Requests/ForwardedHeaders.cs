using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;

namespace Skep.Router.Requests;

/// <summary>The headers that tell a task about the client.</summary>
internal static class ForwardedHeaders
{
    private const string For = "X-Forwarded-For";
    private const string Proto = "X-Forwarded-Proto";
    private const string Host = "X-Forwarded-Host";
    private const string Port = "X-Forwarded-Port";
    private const string RealIp = "X-Real-IP";

    private static readonly string[] Written = [For, Proto, Host, Port, RealIp];

    /// <summary>Whether every request to a task has the header, from the router or from a trusted proxy.</summary>
    public static bool IsWritten(string name) => Written.Contains(name, StringComparer.OrdinalIgnoreCase);

    public static bool Includes(string name) => name.StartsWith("X-Forwarded", StringComparison.OrdinalIgnoreCase)
        || name.Equals(RealIp, StringComparison.OrdinalIgnoreCase) || name.Equals("Forwarded", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the user's connection has TLS. A trusted proxy's word counts; the first value is that of the outermost.</summary>
    public static bool IsSecure(HttpRequest request, ClientConnection client)
    {
        if (!client.IsTrusted || request.Headers[Proto] is not [{ Length: > 0 } values, ..])
        {
            return client.IsTls;
        }
        ReadOnlySpan<char> first = (values.IndexOf(',') is >= 0 and int comma ? values.AsSpan(0, comma) : values).Trim();
        return first.Equals("https", StringComparison.OrdinalIgnoreCase) || first.Equals("wss", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>The entries of a trusted proxy's <c>X-Forwarded-For</c>, from the right; null for an invalid one.</summary>
    public static IEnumerable<IPAddress?> ClientsOf(Exchange exchange) => !exchange.Client.IsTrusted ? [] :
        exchange.Http.Request.Headers[For].ToString().Split(',', StringSplitOptions.TrimEntries).Reverse()
            .Select(static entry => IPEndPoint.TryParse(entry, out IPEndPoint? client) ? Networks.Plain(client.Address) : null);

    /// <summary>The nearest address that is not a trusted proxy's. A client cannot choose it.</summary>
    public static string UserOf(Exchange exchange) => !exchange.Client.IsTrusted ? exchange.Client.Address
        : ClientsOf(exchange).FirstOrDefault(a => !exchange.Client.TrustedProxies.Contain(a))?.ToString() ?? exchange.Client.Address;

    /// <summary>Adds the client's address, and those of the other headers that a trusted proxy has not set.</summary>
    public static void Add(Exchange exchange, HttpRequestHeaders headers)
    {
        ClientConnection client = exchange.Client;
        string addresses = client.Address;
        if (client.IsTrusted && headers.NonValidated.TryGetValues(For, out HeaderStringValues earlier))
        {
            addresses = $"{earlier}, {addresses}";
            headers.Remove(For);
        }
        headers.TryAddWithoutValidation(For, addresses);
        AddMissing(Proto, exchange.IsSecure ? "https" : "http");
        AddMissing(Host, exchange.Host.Header);
        AddMissing(Port, exchange.Host.Port != 0 ? exchange.Host.Port.ToString(CultureInfo.InvariantCulture) : DefaultPort(exchange));
        AddMissing(RealIp, client.Address);

        void AddMissing(string name, string value)
        {
            if (!client.IsTrusted || !headers.NonValidated.Contains(name))
            {
                headers.TryAddWithoutValidation(name, value);
            }
        }
    }

    private static string DefaultPort(Exchange exchange) => exchange.IsSecure ? "443" : "80";
}
