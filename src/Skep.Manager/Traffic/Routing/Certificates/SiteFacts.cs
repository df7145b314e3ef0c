using Docker.Swarmkit.V1;
using Skep.Manager.Routing.Claims;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>What the store says about certificates. The choice of a certificate does not depend on the time.</summary>
/// <param name="Issued">By host, also for hosts that are not served.</param>
/// <param name="Lapsed">The IDs of the secrets that are marked as lapsed.</param>
internal sealed record SiteFacts(
    RoutingSettings Settings,
    IReadOnlyList<Site> Sites,
    IReadOnlyDictionary<string, StoredSiteCertificate> Issued,
    IReadOnlyDictionary<string, StoredAcmeOrder> Orders,
    IReadOnlySet<string> Lapsed)
{
    public static SiteFacts Of(IStoreLists view)
    {
        RoutingSettings settings = StoredSettings.Of(view);
        var issued = StoredCertificates.Issued.All(view).ToDictionary();
        HashSet<string> lapsed = [.. StoredCertificates.Lapsed.All(view).Select(static mark => mark.Key)];
        Dictionary<string, SecretCertificate> secrets = SecretsByService(view);
        List<Site> sites = [];
        foreach (ServedHost served in ServedHosts.Of(view).Where(h => h.HasHttps && h.Host != settings.ConsoleHost))
        {
            var site = new Site(served.Host)
            {
                Secrets =
                    [.. served.ServiceIds.Select(secrets.GetValueOrDefault).OfType<SecretCertificate>().DistinctBy(static s => s.Name)],
                Issued = issued.GetValueOrDefault(served.Host),
                UsesDns = DnsValidation.Covers(settings, served.Host),
            };
            sites.Add(site with
            {
                Preferred = site.Covering.Where(s => !s.WasNeverValid && !lapsed.Contains(s.Id)).MaxBy(static s => s.Bundle!.NotAfter),
            });
        }
        if (settings.ConsoleHost.Length > 0)
        {
            string host = settings.ConsoleHost;
            sites.Add(
                new(host) { IsConsole = true, Issued = issued.GetValueOrDefault(host), UsesDns = DnsValidation.Covers(settings, host) });
        }
        return new(settings, sites, issued, StoredCertificates.Orders.All(view).ToDictionary(), lapsed);
    }

    /// <summary>The host's order under the present settings; null if it has none.</summary>
    public StoredAcmeOrder? OrderOf(string host) => OrderBackoff.Under(Settings, Orders.GetValueOrDefault(host));

    /// <summary>When the host's next ACME request is due; null if ACME is not responsible for the host.</summary>
    public DateTimeOffset? NextOrderAt(Site site) =>
        site.Issuer != SiteCertificateStatus.Types.Source.Acme || Settings.AcmeDirectory.Length == 0 ? null
        : OrderOf(site.Host) is { } order ? OrderBackoff.DueAt(order)
        : site.DueAt(Settings.AcmeDirectory);

    private static Dictionary<string, SecretCertificate> SecretsByService(IStoreLists view)
    {
        Dictionary<string, SecretCertificate> found = [];
        ILookup<string, Secret>? byName = null;
        foreach (Service service in view.List<Service>())
        {
            if (SkepLabels.Of(service)[SkepLabels.RouteCertificate] is { } name)
            {
                byName ??= view.List<Secret>().Where(static s => !s.Internal)
                    .ToLookup(static s => s.Spec?.Annotations?.Name ?? "", StringComparer.OrdinalIgnoreCase);
                found[service.Id] =
                    byName[name].FirstOrDefault() is { } secret ? SecretCertificate.Of(secret) : SecretCertificate.Missing(name);
            }
        }
        return found;
    }
}
