using Docker.Swarmkit.V1;
using Skep.Manager.Routing.Claims;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>Reads the certificates in use. A host gets its service's secret if possible, else one from ACME or the private CA.</summary>
public static class SiteCertificateView
{
    /// <summary>One for each served host that has one.</summary>
    public static IReadOnlyList<SiteCertificate> ForRouters(IStoreLists view) =>
        [.. SiteFacts.Of(view).Sites.Where(static site => !site.IsConsole).Select(static site => site.InUse).OfType<SiteCertificate>()];

    /// <summary>The certificate of the console's host; null if there is none. The cost does not depend on other hosts.</summary>
    public static SiteCertificate? ForConsole(IStoreView view) => StoredSettings.Of(view).ConsoleHost is { Length: > 0 } host
        ? new Site(host) { Issued = StoredCertificates.Issued.Find(view, host) }.InUse
        : null;

    /// <summary>The challenges of the running orders, by host.</summary>
    public static IReadOnlyList<AcmeChallenge> Challenges(IStoreLists view) =>
    [
        .. StoredCertificates.Orders.All(view).Select(static order => order.Value.Placed?.Challenge).OfType<AcmeChallenge>()
            .OrderBy(static challenge => challenge.Host, StringComparer.Ordinal),
    ];

    /// <summary>Whether a change can affect <see cref="ForRouters"/> or <see cref="Challenges"/>.</summary>
    public static bool MayChange(StoreChange change) => ServedHosts.MayChange(change) || change.Object switch
    {
        Secret => true,
        Service service => SecretOf(service) != SecretOf(change.Old as Service),
        Resource order when StoredCertificates.IsOrder(order) => !Equals(ChallengeOf(order), ChallengeOf(change.Old as Resource)),
        Resource other => StoredCertificates.AffectsChoice(other) || StoredSettings.Read(other) is not null,
        _ => false,
    };

    /// <summary>By served host with HTTPS, and the console's.</summary>
    public static IReadOnlyDictionary<string, SiteCertificateStatus> Statuses(IStoreLists view, DateTimeOffset now) =>
        SiteStatuses.Of(SiteFacts.Of(view), now);

    private static string? SecretOf(Service? service) => SkepLabels.Of(service)[SkepLabels.RouteCertificate];

    private static AcmeChallenge? ChallengeOf(Resource? order) =>
        order is null ? null : StoredCertificates.Orders.Read(order)?.Value.Placed?.Challenge;
}
