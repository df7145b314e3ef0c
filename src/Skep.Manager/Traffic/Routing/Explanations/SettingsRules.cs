using System.Net;
using System.Net.Mail;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Skep.Api;
using Skep.Manager.Routing.Certificates;
using Skep.Manager.Routing.Claims;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Explanations;

/// <summary>Validates the settings for routing and certificates.</summary>
internal static class SettingsRules
{
    private const int MaxUrlChars = 2048;
    private const int MaxEmailChars = 254;
    private const int MaxCaChars = 64 * 1024;
    private const int MaxEntryPoints = 32;
    private const int MaxEntryPointChars = 63;
    private const int MaxRouters = 5000;

    /// <summary>The settings to store in place of the present ones, with the next version.</summary>
    /// <exception cref="Grpc.Core.RpcException">They are invalid.</exception>
    public static RoutingSettings Admit(RoutingSettings wanted, RoutingSettings present, IStoreView view)
    {
        if ((WhyNotDirectory(wanted.AcmeDirectory) ?? WhyNotEmail(wanted.AcmeEmail) ?? WhyNotCa(wanted.AcmeCa)
            ?? WhyNotEntryPoints(wanted.EntryPoints)) is { } problem)
        {
            throw Refusal.Invalid(problem);
        }
        if (wanted.RouterNodeIds.Count > MaxRouters)
        {
            throw Refusal.Invalid($"{wanted.RouterNodeIds.Count} workers would be allowed to route, and the limit is {MaxRouters}");
        }
        if (wanted.RouterNodeIds.Except(present.RouterNodeIds).FirstOrDefault(id => view.Get<Node>(id) is null) is { } unknown)
        {
            throw Refusal.NotFound($"node {UserText.Short(unknown)} not found: name routers by their node IDs");
        }

        // An earlier release would ignore them.
        if (RouterLabel.UsesLaterSettings(wanted) && FinalizedRelease.WhyNot(view, Feature.RouterSettings, "this setting") is { } early)
        {
            throw Refusal.Precondition(early);
        }
        MiddlewareRules.Check(wanted, present, view);
        if (wanted.AcmeDns is not null && DnsValidation.WhyNot(wanted, view) is { } fault)
        {
            throw Refusal.Invalid(fault);
        }
        RoutingSettings next = wanted.Clone();
        next.Version = present.Version + 1;
        next.ConsoleHost = wanted.ConsoleHost == present.ConsoleHost ? present.ConsoleHost : ConsoleHost(wanted.ConsoleHost, view);
        next.EntryPoints.Clear();
        next.EntryPoints.Add(wanted.EntryPoints.Distinct());
        next.RouterNodeIds.Clear();
        next.RouterNodeIds.Add(wanted.RouterNodeIds.Distinct().Where(id => view.Get<Node>(id) is not null));
        return next;
    }

    // The message does not repeat the URL, which may have a password.
    private static string? WhyNotDirectory(string url) =>
        url.Length == 0 || (url.Length <= MaxUrlChars && !url.Any(static c => char.IsControl(c) || char.IsWhiteSpace(c))
            && Uri.TryCreate(url, UriKind.Absolute, out Uri? uri)
            && uri is { Scheme: "https", Host.Length: > 0, UserInfo: "", Fragment: "" })
            ? null
            : $"invalid ACME directory: expected an https URL of at most {MaxUrlChars} characters without a user name, such as "
                + "https://acme.example.com/directory";

    // It becomes a mailto URL, in which a comma starts another address and a question mark starts headers.
    private static string? WhyNotEmail(string email) =>
        email.Length == 0 || (email.Length <= MaxEmailChars && Ascii.IsValid(email) && email.AsSpan().IndexOfAny(",?\" ") < 0
            && MailAddress.TryCreate(email, out MailAddress? parsed) && parsed.Address == email)
            ? null
            : $"invalid email address {UserText.Quote(UserText.Short(email))}: expected one address, such as admin@example.com";

    private static string? WhyNotCa(string pem)
    {
        if (pem.Length > MaxCaChars)
        {
            return $"the ACME server's CA has {pem.Length} characters, and the limit is {MaxCaChars}: give only the certificates it needs";
        }
        if (pem.Contains("PRIVATE KEY", StringComparison.Ordinal))
        {
            return "the ACME server's CA contains a private key, which viewers could read: give only certificates";
        }
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(pem);
            return pem.Length == 0 || certificates.Count > 0 ? null : "the ACME server's CA has no certificate: expected PEM";
        }
        catch (CryptographicException e)
        {
            return $"the ACME server's CA has an invalid certificate ({e.Message}): expected PEM";
        }
        finally
        {
            certificates.ToList().ForEach(static certificate => certificate.Dispose());
        }
    }

    private static string? WhyNotEntryPoints(RepeatedField<string> names) =>
        names.Count > MaxEntryPoints ? $"there are {names.Count} entry points, and the limit is {MaxEntryPoints}"
        : names.FirstOrDefault(static name => !IsEntryPoint(name)) is { } bad
            ? $"invalid entry point {UserText.Quote(UserText.Short(bad))}: expected 1 to {MaxEntryPointChars} letters, digits, hyphens or "
                + "underscores"
        : null;

    private static bool IsEntryPoint(string name) =>
        name.Length is > 0 and <= MaxEntryPointChars && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    private static string ConsoleHost(string text, IStoreView view)
    {
        if (text.Length == 0)
        {
            return "";
        }
        if (HostNames.Normalize(text) is not { Length: > 0 } host || HostNames.IsWildcard(host) || IPAddress.TryParse(host, out _))
        {
            throw Refusal.Invalid(
                $"invalid console host {UserText.Quote(UserText.Short(text))}: expected a DNS name, such as console.example.com");
        }
        var rules = ClaimRules.Of(view);
        return AddedRoutes.Overlapping(host, static () => []).SelectMany(rules.HoldersOf).FirstOrDefault() is { } holder
            ? throw Refusal.Precondition(
                $"service {holder.Spec.Annotations.Name} has a route for {host}: remove it first, or give the console another host")
            : host;
    }
}
