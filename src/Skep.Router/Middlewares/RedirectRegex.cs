using System.Text.RegularExpressions;
using Skep.Router.Requests;
using Skep.V1;

namespace Skep.Router.Middlewares;

internal sealed partial class RedirectRegex(HttpMiddleware.Types.RedirectRegex spec) : IMiddleware
{
    private const int MaxReplacements = 16;

    private readonly Regex _regex = Compile(spec.Regex);
    private readonly string _replacement = HeaderText.ConfiguredValue(spec.Replacement);

    public ValueTask RunAsync(Exchange exchange)
    {
        string url = $"{(exchange.IsSecure ? "https" : "http")}://{exchange.Host.Header}{exchange.Target.Path}{exchange.Target.Query}";
        if (_regex.IsMatch(url) && _regex.Replace(url, Expand, MaxReplacements) is var location && location != url)
        {
            exchange.Redirect(location, spec.Permanent);
        }
        return default;
    }

    private static Regex Compile(string pattern)
    {
        try
        {
            return new Regex(pattern.Replace("(?P<", "(?<"), RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new FormatException($"the regular expression of its redirect is invalid: {e.Message}", e);
        }
    }

    // As in Go: a group that does not exist is empty, and $$ is a dollar sign.
    private string Expand(Match match) => Reference().Replace(
        _replacement, reference => reference.Value == "$$" ? "$" : match.Groups[reference.Groups["name"].Value].Value);

    [GeneratedRegex(@"\$(?:\$|\{(?<name>[A-Za-z0-9_]+)\}|(?<name>[A-Za-z0-9_]+))")]
    private static partial Regex Reference();
}
