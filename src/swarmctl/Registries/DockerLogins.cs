using System.Text;
using System.Text.Json;
using Skep.Registries;
using Swarmctl.Connection;

namespace Swarmctl.Registries;

/// <summary>
/// The logins that <c>docker login</c> has stored for the user: in Docker's config file itself, or in a program <c>docker-credential-…</c>
/// that the file names.
/// </summary>
internal sealed class DockerLogins
{
    private const int MaxFileBytes = 1024 * 1024;

    private readonly JsonElement _config;
    private readonly string _searchPath;

    private DockerLogins(string path, JsonElement config, string searchPath)
    {
        Path = path;
        _config = config;
        _searchPath = searchPath;
    }

    /// <summary>The path of the config file, which need not exist.</summary>
    public string Path { get; }

    /// <exception cref="UserException">The file exists but cannot be read.</exception>
    public static DockerLogins Read(CommandEnvironment around)
    {
        string directory = around.Variable("DOCKER_CONFIG") is { Length: > 0 } given
            ? given
            : System.IO.Path.Combine(around.Variable("HOME") ?? "/", ".docker");
        string path = System.IO.Path.Combine(directory, "config.json");
        try
        {
            using var json = JsonDocument.Parse(File.Exists(path) ? around.ReadText(path, MaxFileBytes) : "{}");
            return new(path, json.RootElement.Clone(), around.Variable("PATH") ?? "");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new UserException($"Docker's config file {path} cannot be read: {e.Message}");
        }
    }

    /// <summary>The login for a registry; null if the user has none.</summary>
    /// <param name="domain">The registry's host, as in image names.</param>
    public async Task<RegistryLogin?> FindAsync(string domain, CancellationToken ct)
    {
        string server = RegistryAddress.ServerOf(domain);
        string helper = Text(Member(Member(_config, "credHelpers"), HostOf(server))) is { Length: > 0 } own
            ? own
            : Text(Member(_config, "credsStore"));
        if (helper.Length > 0 && await CredentialHelper.QueryAsync(helper, server, _searchPath, ct) is { } kept)
        {
            return RegistryLogin.Of(server, kept.User, kept.Secret, "");
        }
        if (Member(_config, "auths") is not { ValueKind: JsonValueKind.Object } logins)
        {
            return null;
        }
        foreach (JsonProperty login in logins.EnumerateObject())
        {
            if (HostOf(login.Name) == HostOf(server))
            {
                (string user, string password) = UserOf(login.Value);
                string token = Text(Member(login.Value, "identitytoken"));
                return user.Length + token.Length > 0 ? RegistryLogin.Of(server, user, password, token) : null;
            }
        }
        return null;
    }

    private (string User, string Password) UserOf(JsonElement login)
    {
        if (Text(Member(login, "auth")) is not { Length: > 0 } encoded)
        {
            return (Text(Member(login, "username")), Text(Member(login, "password")));
        }
        byte[] bytes = new byte[encoded.Length];
        string[] parts = Convert.TryFromBase64String(encoded, bytes, out int length)
            ? Encoding.UTF8.GetString(bytes, 0, length).TrimEnd('\0').Split(':', 2)
            : [];
        return parts.Length == 2
            ? (parts[0], parts[1])
            : throw new UserException(
                $"Docker's config file {Path} has a login that is not base64 of user:password; run docker login again");
    }

    // Old config files have URLs where new ones have host names.
    private static string HostOf(string server)
    {
        int scheme = server.IndexOf("://", StringComparison.Ordinal);
        return server[(scheme < 0 ? 0 : scheme + 3)..].Split('/')[0];
    }

    private static JsonElement Member(JsonElement of, string name) =>
        of.ValueKind == JsonValueKind.Object && of.TryGetProperty(name, out JsonElement value) ? value : default;

    private static string Text(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : "";
}
