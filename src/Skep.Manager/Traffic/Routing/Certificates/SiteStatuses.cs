using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.V1;
using Source = Skep.V1.SiteCertificateStatus.Types.Source;

namespace Skep.Manager.Routing.Certificates;

/// <summary>Describes each host's certificate, and what is wrong with it. Pure.</summary>
internal static class SiteStatuses
{
    private const string SecretFix = "create a secret with a valid key and chain, and set it with --route-certificate";
    private const int MaxNamesShown = 3;

    public static Dictionary<string, SiteCertificateStatus> Of(SiteFacts facts, DateTimeOffset now)
    {
        HashSet<string> useful = [.. facts.Sites.SelectMany(static site => site.Covering).Select(static secret => secret.Id)];
        return facts.Sites.ToDictionary(static site => site.Host, site => Of(site, facts, useful, now));
    }

    private static SiteCertificateStatus Of(Site site, SiteFacts facts, HashSet<string> usefulSecrets, DateTimeOffset now)
    {
        SiteCertificateStatus status = (site.SecretInUse?.Bundle, site.Issued) switch
        {
            ({ } own, _) =>
                new() { Source = Source.Secret, Issuer = own.Issuer, Serial = own.Serial, NotAfter = own.NotAfter.ToTimestamp() },
            (_, { } issued) => new() { Source = issued.Source, Issuer = issued.Issuer, Serial = issued.Serial, NotAfter = issued.NotAfter },
            _ => new(),
        };
        DateTimeOffset? acmeDue = facts.NextOrderAt(site);
        DateTimeOffset? due = site.Issuer == Source.PrivateCa ? site.DueAt("") : acmeDue;
        StoredAcmeOrder? order = acmeDue is null ? null : facts.OrderOf(site.Host);
        status.Host = site.Host;
        status.NextOrderAt = due is { } at ? (at > now ? at : now).ToTimestamp() : null;
        status.Progress = order is { Progress.Length: > 0 } ? order.Progress
            : due <= now && order is not { Problem.Length: > 0 } ? "waiting for the order to start"
            : "";
        string?[] problems =
        [
            site.SecretInUse is null && status.NotAfter?.ToDateTimeOffset() is { } end && end <= now
                ? $"the certificate expired at {end:u}"
                : null,
            site.Preferred is { } used && !used.IsLapsedAt(now)
                ? null
                : site.Secrets.Select(s => ProblemOf(s, site, usefulSecrets, now)).FirstOrDefault(static p => p is not null),
            due is null ? WhyNoOrder(site) : order?.Problem,
        ];
        status.Problem = string.Join("; ", problems.Where(static problem => !string.IsNullOrEmpty(problem)));
        return status;
    }

    private static string? WhyNoOrder(Site site) => site.Issuer switch
    {
        Source.None when site.Secrets.Count == 0 =>
            $"ACME cannot validate a wildcard host over HTTP: add it to --acme-dns-domains, or {SecretFix}",
        Source.Acme => $"{(site.Issued is null ? "no certificate is ordered" : "the certificate is not renewed")}, because ACME is off: "
            + "run `swarmctl cluster update default --acme-directory letsencrypt --acme-email ADDRESS`"
            + (site.IsConsole || site.Secrets.Count > 0 ? "" : ", or set a secret with --route-certificate"),
        _ => null,
    };

    private static string? ProblemOf(SecretCertificate secret, Site site, HashSet<string> usefulSecrets, DateTimeOffset now)
    {
        string? fault = secret.Bundle switch
        {
            null => secret.Fault,

            // A secret may be meant for only some of a service's hosts.
            var other when !other.Covers(site.Host) => usefulSecrets.Contains(secret.Id) && site.Issued is not null
                ? null
                : $"does not cover {site.Host} ({NamesOf(other)})",
            var early when now < early.NotBefore => $"has a certificate that is not valid before {early.NotBefore:u}",
            var old when secret.IsLapsedAt(now) =>
                $"has a certificate that {(old.NotAfter <= now ? "expired" : "expires")} at {old.NotAfter:u}",
            _ => null,
        };
        return fault is null ? null : $"secret {secret.Name} {fault}: {SecretFix}";
    }

    private static string NamesOf(PemBundle bundle) => bundle.Names.Count == 0
        ? "its certificate has no subject alternative names"
        : $"its certificate is for {string.Join(", ", bundle.Names.Take(MaxNamesShown).Select(UserText.Short))}"
            + (bundle.Names.Count > MaxNamesShown ? $" and {bundle.Names.Count - MaxNamesShown} more" : "");
}
