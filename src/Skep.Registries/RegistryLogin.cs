using System.Text.Json;

namespace Skep.Registries;

/// <summary>A user's login for a registry: a name and a password, or a token that the registry issued at <c>docker login</c>.</summary>
public sealed record RegistryLogin(string Server, string User, string Password, string IdentityToken)
{
    /// <summary>A credential helper marks a token by a special user name.</summary>
    public static RegistryLogin Of(string server, string user, string secret, string token) =>
        user == "<token>" ? new(server, "", "", secret) : new(server, user, secret, token);

    /// <summary>The content of the X-Registry-Auth header, which nodes pass to their engine.</summary>
    public string ToEngineHeader()
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteString("username", User);
            json.WriteString("password", Password);
            json.WriteString("serveraddress", Server);
            if (IdentityToken.Length > 0)
            {
                json.WriteString("identitytoken", IdentityToken);
            }
            json.WriteEndObject();
        }
        return Convert.ToBase64String(bytes.ToArray()).Replace('+', '-').Replace('/', '_');
    }

    /// <summary>Omits the secrets.</summary>
    public override string ToString() => $"{User} at {Server}";
}
