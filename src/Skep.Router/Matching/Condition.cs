using System.Text.RegularExpressions;
using Microsoft.AspNetCore.WebUtilities;
using Skep.Router.Requests;
using Skep.Specs.Patterns;
using Skep.V1;
using Kind = Skep.V1.RouteCondition.Types.Kind;

namespace Skep.Router.Matching;

/// <summary>Whether a request matches what a rule says besides its host and path.</summary>
/// <param name="path">One reading of the request's path, in the form of <see cref="RequestTarget.Decode"/>.</param>
/// <param name="isLenient">Whether to read the path and the query as the most tolerant servers do.</param>
internal delegate bool Condition(Exchange exchange, string path, bool isLenient);

internal static class Conditions
{
    // An encoded newline must not take a path out of /admin/.*
    private const RegexOptions Tolerant = RegexOptions.IgnoreCase | RegexOptions.Singleline;

    public static bool Excludes(RouteCondition? spec) => spec is not null && (spec.Kind == Kind.Not || spec.Parts.Any(Excludes));

    /// <exception cref="FormatException">The condition cannot be evaluated.</exception>
    public static Condition Compile(RouteCondition spec)
    {
        Condition[] parts = [.. spec.Parts.Select(Compile)];
        (string name, string value) = (spec.Name, spec.Value);
        return spec.Kind switch
        {
            Kind.All => (exchange, path, isLenient) => !Any(parts, expected: false, exchange, path, isLenient),
            Kind.Any => (exchange, path, isLenient) => Any(parts, expected: true, exchange, path, isLenient),
            Kind.Not => (exchange, path, isLenient) => !Any(parts, expected: true, exchange, path, isLenient),
            Kind.Host => (exchange, _, _) => IsHost(exchange.Host.Name, value),
            Kind.HostRegex => OfHost(SharedPatterns.Compile(value, RegexOptions.IgnoreCase)),
            Kind.Path or Kind.PathPrefix => OfPath(RequestTarget.DecodeConfigured(value), isExact: spec.Kind == Kind.Path),
            Kind.PathRegex => OfPath(SharedPatterns.Compile(value), SharedPatterns.Compile(value, Tolerant)),
            Kind.Method => (exchange, _, _) => string.Equals(exchange.Http.Request.Method, value, StringComparison.OrdinalIgnoreCase),
            Kind.Header => (exchange, _, _) => exchange.Http.Request.Headers[name].Contains(value),
            Kind.HeaderRegex => OfHeader(name, SharedPatterns.Compile(value)),
            Kind.Query => OfQuery(name, (_, given) => given == value),
            Kind.QueryRegex => OfQuery(name, SharedPatterns.Compile(value)),
            Kind.ClientIp => OfClient(Networks.Parse([value])),
            _ => throw new FormatException("this router does not know a part of its rule; upgrade swarmd on this node"),
        };
    }

    private static bool Any(Condition[] parts, bool expected, Exchange exchange, string path, bool isLenient)
    {
        foreach (Condition part in parts)
        {
            if (part(exchange, path, isLenient) == expected)
            {
                return true;
            }
        }
        return false;
    }

    private static bool IsHost(ReadOnlySpan<char> host, string pattern) => pattern.StartsWith('*')
        ? host.IndexOf('.') is > 0 and int dot && host[dot..].Equals(pattern.AsSpan(1), StringComparison.OrdinalIgnoreCase)
        : host.Equals(pattern, StringComparison.OrdinalIgnoreCase);

    private static Condition OfHost(RoutePattern pattern) => (exchange, _, _) => exchange.Matches(pattern, exchange.Host.Name);

    private static Condition OfPath(string wanted, bool isExact) => (_, path, isLenient) =>
        path.StartsWith(wanted, isLenient ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal)
        && (!isExact || path.Length == wanted.Length || (isLenient && path.AsSpan(wanted.Length) is "/"));

    private static Condition OfPath(RoutePattern strict, RoutePattern lenient) => (exchange, path, isLenient) =>
        exchange.Matches(strict, path)
        || (isLenient && (exchange.Matches(lenient, path) || (path is [_, .., '/'] && exchange.Matches(lenient, path.AsSpan(..^1)))));

    private static Condition OfHeader(string name, RoutePattern pattern) =>
        (exchange, _, _) => exchange.Http.Request.Headers[name].Any(value => exchange.Matches(pattern, value));

    private static Condition OfQuery(string name, RoutePattern pattern) =>
        OfQuery(name, (exchange, given) => exchange.Matches(pattern, given));

    // Some servers ignore the capitalization of names, and some read a semicolon as a separator.
    private static Condition OfQuery(string name, Func<Exchange, string, bool> isWanted) => (exchange, _, isLenient) =>
    {
        string query = exchange.Target.Query;
        StringComparison comparison = isLenient ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        foreach (QueryStringEnumerable.EncodedNameValuePair pair in new QueryStringEnumerable(isLenient ? query.Replace(';', '&') : query))
        {
            if (pair.DecodeName().Span.Equals(name, comparison) && isWanted(exchange, pair.DecodeValue().ToString()))
            {
                return true;
            }
        }
        return false;
    };

    private static Condition OfClient(Networks networks) => (exchange, _, _) => networks.Contain(exchange.Client.Ip);
}
