using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Skep.Api;
using Skep.Specs;

namespace Skep.Registries;

/// <summary>
/// Looks up the digest of a tag, and checks logins. Sources: the OCI distribution specification, and "Token Authentication
/// Specification" of distribution/distribution.
/// </summary>
public sealed partial class RegistryClient : IDisposable
{
    private const int MaxResponseBytes = 4 * 1024 * 1024;

    // With the first two, a registry returns the index of all platforms, so that the digest suits every node.
    private const string ManifestTypes =
        "application/vnd.oci.image.index.v1+json, application/vnd.docker.distribution.manifest.list.v2+json, "
        + "application/vnd.oci.image.manifest.v1+json, application/vnd.docker.distribution.manifest.v2+json";

    private readonly Uri _registry;
    private readonly string _domain;
    private readonly RegistryLogin? _login;
    private readonly HttpClient _http;
    private string? _scope;
    private AuthenticationHeaderValue? _authorization;

    private RegistryClient(Uri registry, string domain, RegistryLogin? login)
    {
        (_registry, _domain, _login) = (registry, domain, login);
        _http = NewHttpClient(followsRedirects: true);
    }

    /// <summary>Returns the digest that the image's tag has in its registry.</summary>
    /// <exception cref="RegistryException">The registry cannot be reached, rejects the request, or does not have the image.</exception>
    public static Task<string> DigestAsync(ImageReference image, RegistryLogin? login, CancellationToken ct) =>
        CallAsync(image.Domain, login, client => client.DigestAsync(image, ct));

    /// <summary>Whether a registry accepts a login. One that requires none accepts any.</summary>
    /// <exception cref="RegistryException">The registry cannot be reached.</exception>
    public static Task<bool> AcceptsAsync(string domain, RegistryLogin login, CancellationToken ct) =>
        CallAsync(domain, login, async client =>
        {
            try
            {
                using HttpResponseMessage response = await client.SendAsync(HttpMethod.Get, "v2/", ct);
                return true;
            }
            catch (RegistryException e) when (e.IsDenied)
            {
                return false;
            }
        });

    public void Dispose() => _http.Dispose();

    private AuthenticationHeaderValue? Basic => _login is { User.Length: > 0 }
        ? new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{_login.User}:{_login.Password}")))
        : null;

    private static async Task<T> CallAsync<T>(string domain, RegistryLogin? login, Func<RegistryClient, Task<T>> call)
    {
        try
        {
            Uri[] addresses = RegistryAddress.Of(domain);
            for (int i = 0; ; i++)
            {
                using var client = new RegistryClient(addresses[i], domain, login);
                try
                {
                    return await call(client);
                }
                catch (HttpRequestException e)
                    when (e.HttpRequestError == HttpRequestError.SecureConnectionError && i + 1 < addresses.Length)
                {
                    // The registry may use plain HTTP.
                }
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException or FormatException)
        {
            throw new RegistryException($"the request to {domain} failed: {e.GetBaseException().Message}", e);
        }
    }

    private HttpClient NewHttpClient(bool followsRedirects) => new(new SocketsHttpHandler
    {
        UseProxy = !RegistryAddress.IsLoopback(_registry),
        AllowAutoRedirect = followsRedirects,
        MaxAutomaticRedirections = 5,
    })
    {
        MaxResponseContentBufferSize = MaxResponseBytes,
        DefaultRequestHeaders = { UserAgent = { new("swarmctl", null) } },
    };

    private async Task<string> DigestAsync(ImageReference image, CancellationToken ct)
    {
        _scope = $"repository:{image.Path}:pull";
        string path = $"v2/{image.Path}/manifests/{image.Tag ?? "latest"}";

        // Docker Hub does not count HEAD as a pull.
        using HttpResponseMessage head = await SendAsync(HttpMethod.Head, path, ct);
        if (head.Headers.TryGetValues("Docker-Content-Digest", out IEnumerable<string>? values))
        {
            string digest = values.First();
            return ImageReference.TryParse("image@" + digest, out _)
                ? digest
                : throw new RegistryException($"{_domain} returned the invalid digest \"{UserText.Short(digest)}\"");
        }

        // The header is optional. A web server that is not a registry lacks it, too.
        using HttpResponseMessage manifest = await SendAsync(HttpMethod.Get, path, ct);
        return manifest.Content.Headers.ContentType?.MediaType is { } type && ManifestTypes.Split(", ").Contains(type)
            ? "sha256:" + Convert.ToHexStringLower(SHA256.HashData(await manifest.Content.ReadAsByteArrayAsync(ct)))
            : throw new RegistryException($"the response of {_domain} is not an image manifest");
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(method, new Uri(_registry, path));
        request.Headers.Add("Accept", ManifestTypes);
        request.Headers.Authorization = _authorization;
        HttpResponseMessage response = await _http.SendAsync(request, ct);
        if (response.IsSuccessStatusCode)
        {
            return response;
        }
        using (response)
        {
            // After a redirect, the challenge may be that of another host, which must not get the login.
            if (response.StatusCode == HttpStatusCode.Unauthorized && _authorization is null
                && request.RequestUri!.Authority == _registry.Authority)
            {
                _authorization = await AuthorizeAsync(response.Headers.WwwAuthenticate, ct);
                if (_authorization is not null)
                {
                    return await SendAsync(method, path, ct);
                }
            }
            throw Refusal(response.StatusCode);
        }
    }

    private async Task<AuthenticationHeaderValue?> AuthorizeAsync(IEnumerable<AuthenticationHeaderValue> challenges, CancellationToken ct)
    {
        if (challenges.FirstOrDefault(static c => c.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase)) is not { } bearer)
        {
            return Basic;
        }
        string Parameter(string name) => ChallengeParameter().Matches(bearer.Parameter ?? "")
            .FirstOrDefault(m => m.Groups["name"].Value.Equals(name, StringComparison.OrdinalIgnoreCase))?.Groups["value"].Value ?? "";
        if (!Uri.TryCreate(Parameter("realm"), UriKind.Absolute, out Uri? realm) || !RegistryAddress.MayAuthenticateAt(_registry, realm))
        {
            throw new RegistryException(
                $"{_domain} names the token server \"{UserText.Short(Parameter("realm"))}\"; expected an https address");
        }
        using HttpRequestMessage request = TokenRequest(realm, Parameter("service"));

        // A redirect drops the Authorization header, but would send a body with the identity token to the next host.
        using HttpClient http = NewHttpClient(followsRedirects: request.Content is null);
        using HttpResponseMessage response = await http.SendAsync(request, ct);
        return response.IsSuccessStatusCode
            ? new("Bearer", TokenIn(await response.Content.ReadAsByteArrayAsync(ct)))
            : throw Refusal(response.StatusCode);
    }

    private HttpRequestMessage TokenRequest(Uri realm, string service)
    {
        string query = $"service={Uri.EscapeDataString(service)}{(_scope is null ? "" : $"&scope={Uri.EscapeDataString(_scope)}")}";
        return _login is { IdentityToken.Length: > 0 }
            ? new(HttpMethod.Post, realm)
            {
                Content = new StringContent(
                    $"{query}&grant_type=refresh_token&client_id=swarmctl&refresh_token={Uri.EscapeDataString(_login.IdentityToken)}",
                    new MediaTypeHeaderValue("application/x-www-form-urlencoded")),
            }
            : new(HttpMethod.Get, new UriBuilder(realm) { Query = realm.Query.Length > 1 ? $"{realm.Query}&{query}" : query }.Uri)
            {
                Headers = { Authorization = Basic },
            };
    }

    private string TokenIn(byte[] response)
    {
        string invalid = $"the token server of {_domain} returned no valid token";
        try
        {
            using var json = JsonDocument.Parse(response);
            string? Text(string name) => json.RootElement.TryGetProperty(name, out JsonElement value) ? value.GetString() : null;
            return (Text("token") is { Length: > 0 } given ? given : Text("access_token")) is { Length: > 0 } token
                && token.All(static c => c is > ' ' and <= '~')
                ? token
                : throw new RegistryException(invalid);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new RegistryException(invalid, e);
        }
    }

    private RegistryException Refusal(HttpStatusCode status) => new(status switch
    {
        HttpStatusCode.NotFound => $"{_domain} does not have it",
        HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => _login is null
            ? $"{_domain} does not have it, or requires a login (docker login {_domain})"
            : $"{_domain} does not have it, or denies access with your login",
        _ => $"{_domain} responded with status {(int)status}",
    })
    {
        IsDenied = status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden,
    };

    [GeneratedRegex("""(?<name>\w{1,32})=(?:"(?<value>[^"]*)"|(?<value>[^,\s]*))""")]
    private static partial Regex ChallengeParameter();
}
