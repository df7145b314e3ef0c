using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.Routing.Acme;
using Skep.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>
/// Asks the authority when each certificate should be renewed (ARI, RFC 9773). So one that the authority revokes is replaced within hours.
/// Only a changed time is stored, and a new leader asks again.
/// </summary>
internal static class RenewalCheck
{
    public static readonly TimeSpan Interval = TimeSpan.FromHours(6);

    private static readonly TimeSpan LatestRenewal = TimeSpan.FromHours(1);

    /// <summary>The ID of a host's certificate; null if the present authority has not issued it.</summary>
    public static string? IdOf(Site site, RoutingSettings settings)
    {
        if (site.Issued?.Directory != settings.AcmeDirectory)
        {
            return null;
        }
        using var leaf = X509Certificate2.CreateFromPem(site.Issued.Chain);
        return leaf.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier is { } issuer
            ? $"{Base64Url.EncodeToString(issuer.Span)}.{Base64Url.EncodeToString(leaf.SerialNumberBytes.Span)}"
            : null;
    }

    public static async Task RunAsync(OrderContext context, AcmeSession session, IEnumerable<Site> sites)
    {
        foreach (Site site in sites)
        {
            try
            {
                if (IdOf(site, session.Settings) is { } id && await session.Client.GetRenewalWindowAsync(id, session.Ending) is { } window)
                {
                    await MoveAsync(context, site, TimeIn(window, id), session.Ending);
                }
            }
            catch (AcmeException e)
            {
                // The certificate keeps its time. An authority that is unavailable is not asked for the others.
                SiteCertificateLog.RenewalUnknown(context.Logger, site.Host, e.Message);
                if (e.Fault != AcmeFault.Refused)
                {
                    return;
                }
            }
        }
    }

    // Spread over the window, and the same each time.
    private static DateTimeOffset TimeIn((DateTimeOffset Start, DateTimeOffset End) window, string id) => window.Start
        + ((window.End - window.Start) * (BinaryPrimitives.ReadUInt16BigEndian(SHA256.HashData(Encoding.ASCII.GetBytes(id))) / 65536.0));

    private static async Task MoveAsync(OrderContext context, Site site, DateTimeOffset at, CancellationToken ct)
    {
        StoredSiteCertificate issued = site.Issued!;
        if (at == issued.RenewAt.ToDateTimeOffset() || at > issued.NotAfter.ToDateTimeOffset() - LatestRenewal)
        {
            return;
        }
        await context.Store.UpdateAsync(
            tx =>
            {
                if (StoredCertificates.Issued.Find(tx, site.Host)?.Serial == issued.Serial)
                {
                    StoredCertificates.Issued.Put(tx, site.Host, new(issued) { RenewAt = at.ToTimestamp() });
                }
            },
            ct);
    }
}
