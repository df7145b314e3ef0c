using System.Security.Cryptography;
using System.Text;
using static Skep.V1.HttpRoute.Types;

namespace Skep.Specs.Routes;

/// <summary>Translates the sticky sessions of a Traefik service.</summary>
internal static class TraefikStickyCookie
{
    private const string Sticky = "loadbalancer.sticky", Cookie = "loadbalancer.sticky.cookie";

    /// <summary>Null if the service has none.</summary>
    /// <exception cref="TraefikLabelException">An option is invalid.</exception>
    public static StickyCookie? Of(TraefikSection service)
    {
        TraefikOption[] options = [.. service.Options.Where(static option => option.IsIn(Sticky))];
        if (options.All(static option => option.Path is Sticky or Cookie && TraefikOption.BooleanOf(option.Value) == false))
        {
            return null;
        }

        // Several services may share a host, and each needs a cookie of its own.
        string digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(service.Name)))[..5];
        return new StickyCookie
        {
            Name = service[$"{Cookie}.name"] is { Value: not "" } name ? TraefikHeaders.NameOf(name, name.Value) : $"_{digest}",
            Attributes = (service[$"{Cookie}.path"] is null ? "; Path=/" : "") + string.Concat(options.Select(AttributeOf)),
        };
    }

    private static string AttributeOf(TraefikOption option) => option.Path switch
    {
        Sticky or Cookie or $"{Cookie}.name" => "",
        $"{Cookie}.secure" => option.AsBoolean() ? "; Secure" : "",
        $"{Cookie}.httponly" => option.AsBoolean() ? "; HttpOnly" : "",
        $"{Cookie}.maxage" => option.AsInteger() is not 0 and var seconds ? $"; Max-Age={Math.Max(seconds, 0)}" : "",
        $"{Cookie}.path" => $"; Path={TextOf(option)}",
        $"{Cookie}.domain" => $"; Domain={TextOf(option)}",
        $"{Cookie}.samesite" => option.Value.ToLowerInvariant() switch
        {
            "none" => "; SameSite=None",
            "lax" => "; SameSite=Lax",
            "strict" => "; SameSite=Strict",
            _ => throw option.Invalid("expected none, lax or strict"),
        },
        _ => throw option.Unsupported(),
    };

    private static string TextOf(TraefikOption option) =>
        option.Value.Contains(';') ? throw option.Invalid("expected a value without a semicolon") : TraefikHeaders.ValueOf(option);
}
