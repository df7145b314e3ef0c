using Skep.Manager.Routing.Acme;

namespace Skep.Manager.Routing.Certificates;

/// <summary>Why an attempt to get a certificate failed.</summary>
/// <param name="Reason">One of <see cref="Reasons"/>.</param>
/// <param name="Problem">What went wrong, and how to fix it.</param>
internal sealed record OrderFailure(string Reason, string Problem)
{
    /// <summary>The values of the metric's label.</summary>
    public static readonly IReadOnlyList<string> Reasons = ["unavailable", "refused", "rate_limited", "dns", "connection", "router"];

    public static readonly OrderFailure NoRouter = new(
        "router",
        "no router is connected to respond to the authority's challenge: start swarmd with --router-http 0.0.0.0:80 on a node that the "
        + "host's DNS records point to")
    { IsOutage = true };

    public static readonly OrderFailure YoungOrderNotFound =
        new("unavailable", "the authority does not find its new order yet: wait for the next attempt") { IsOutage = true };

    /// <summary>It counts against no limit of the authority, so the next attempt can follow soon.</summary>
    public bool IsOutage { get; init; }

    /// <summary>The order cannot be continued.</summary>
    public bool EndsOrder { get; init; }

    /// <summary>The delay that the authority asked for.</summary>
    public TimeSpan? RetryAfter { get; init; }

    public static OrderFailure OfRequest(AcmeException e, string directory)
    {
        string authority = $"the ACME authority at {PrintableText.Of(directory)}";
        OrderFailure failure = e.Fault switch
        {
            AcmeFault.Unavailable => new(
                "unavailable", $"{authority} is unavailable ({e.Message}): check its status, and that the managers can connect to it"),
            AcmeFault.Untrusted => new(
                "unavailable",
                $"the TLS handshake with {authority} failed ({e.Message}): for a private authority, set its CA with --acme-ca"),
            AcmeFault.Malformed => new("unavailable", $"{authority} sent an invalid response ({e.Message}): check --acme-directory"),
            AcmeFault.RateLimited => new(
                "rate_limited", $"{authority} applies a rate limit ({e.Message}): wait for the next attempt, or use --route-certificate"),
            _ => new("refused", $"{authority} refused the request ({e.Message}): {FixOf(e.Problem)}"),
        };
        return failure with
        {
            IsOutage = e.Fault != AcmeFault.Refused && e.Fault != AcmeFault.RateLimited,
            RetryAfter = e.RetryAfter ?? (e.Fault == AcmeFault.RateLimited ? OrderBackoff.DefaultRateLimit : null),
        };
    }

    /// <summary>The authority declared the order invalid.</summary>
    public static OrderFailure OfValidation(AcmeProblem? problem, string host)
    {
        string retry = $"then run `swarmctl route renew {host}`";

        // Pebble reports a name without an address as a failed connection.
        OrderFailure failure = problem?.Type switch
        {
            "dns" or "connection" when problem.Type == "dns" || problem.Detail.Contains("could not resolve", StringComparison.Ordinal) =>
                new("dns", $"{host} does not resolve for the authority ({problem.Detail}): point it to the routers, {retry}"),
            "connection" => new(
                "connection",
                $"the authority cannot connect to port 80 of {host} ({problem.Detail}): point its A and AAAA records to the routers "
                + $"and open port 80 in the firewall, {retry}"),
            "unauthorized" or "incorrectResponse" or "tls" => new(
                "dns",
                $"{host} points to another server ({problem.Detail}): point all its A and AAAA records to the routers, or forward "
                + $"/.well-known/acme-challenge/ to them, {retry}"),
            _ => new("refused", $"the authority rejected the order ({problem?.Detail ?? "it may have expired"}): {FixOf(problem)}"),
        };
        return failure with { EndsOrder = true };
    }

    public static OrderFailure OfLego(Exception e, string host) => e switch
    {
        FileNotFoundException => new("unavailable", e.Message) { IsOutage = true },
        _ => new("dns", $"the validation by DNS failed ({e.Message}): check its settings, then `swarmctl route renew '{host}'`"),
    };

    /// <summary>The authority did something that ends the order.</summary>
    public static OrderFailure OfAuthority(string what) => new("refused", $"the authority {what}: {FixOf(null)}") { EndsOrder = true };

    public static OrderFailure OfRouters(IReadOnlyList<string> names) => new(
        "router",
        $"the challenge has not reached {(names.Count == 1 ? "the router" : "the routers")} on {string.Join(", ", names.Take(3))}"
        + $"{(names.Count > 3 ? $" and {names.Count - 3} more" : "")}: check the node's log and its connection to the managers")
    { IsOutage = true };

    private static string FixOf(AcmeProblem? problem) => problem?.Type switch
    {
        "invalidContact" or "unsupportedContact" or "invalidEmail" => "set another address with --acme-email",
        "rejectedIdentifier" or "unsupportedIdentifier" => "use another host, or set a secret with --route-certificate",
        "caa" => "allow this authority in the domain's CAA records",
        "externalAccountRequired" => "Skep does not support external account binding, so choose another --acme-directory",
        _ => "if this persists, choose another --acme-directory, or set a secret with --route-certificate",
    };
}
