using System.Text.Json;

namespace Skep.Manager.Routing.Acme;

/// <summary>An order for one host (RFC 8555, section 7.1.3).</summary>
/// <param name="Certificate">The certificate's URL, once the order is valid.</param>
internal sealed record AcmeOrder(
    string Status, string? Authorization, string Finalize, string? Certificate, AcmeProblem? Error, TimeSpan? RetryAfter)
{
    public static AcmeOrder Read(AcmeResponse response)
    {
        JsonElement json = response.Json;
        string status = json.Text("status") is { } known and ("pending" or "ready" or "processing" or "valid" or "invalid")
            ? known
            : throw AcmeException.Malformed("the order has no known status");
        string? authorization = json.Items("authorizations").FirstOrDefault().Text();
        return new(
            status,
            authorization is null && status != "pending" ? null : AcmeJson.HttpsUrl(authorization, "the authorization"),
            status == "ready" ? json.Url("finalize") : "",
            status == "valid" ? json.Url("certificate") : null,
            AcmeProblem.Read(json.Member("error")),
            response.RetryAfter);
    }
}

/// <summary>An authorization (section 7.1.4).</summary>
/// <param name="Challenge">Its HTTP-01 challenge; null if it has none.</param>
/// <param name="Error">Why the validation failed.</param>
internal sealed record AcmeAuthorization(string Status, HttpChallenge? Challenge, AcmeProblem? Error, TimeSpan? RetryAfter)
{
    public static AcmeAuthorization Read(AcmeResponse response)
    {
        JsonElement json = response.Json;
        JsonElement http = json.Items("challenges").FirstOrDefault(static c => c.Text("type") == "http-01");
        return new(
            PrintableText.Of(json.Text("status") ?? throw AcmeException.Malformed("the authorization has no status")),
            http.ValueKind == JsonValueKind.Undefined || json.Text("status") != "pending" ? null : HttpChallenge.Read(http),
            AcmeProblem.Read(http.Member("error")),
            response.RetryAfter);
    }
}

/// <summary>An HTTP-01 challenge (section 8.3).</summary>
/// <param name="IsPending">The authority has not started to validate it.</param>
internal sealed record HttpChallenge(string Url, string Token, bool IsPending)
{
    private const int MaxTokenLength = 256;

    public static HttpChallenge Read(JsonElement json) =>
        json.Text("token") is { Length: > 0 and <= MaxTokenLength } token
        && token.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
            ? new(json.Url("url"), token, json.Text("status") == "pending")
            : throw AcmeException.Malformed($"expected a challenge token of at most {MaxTokenLength} base64url characters");
}
