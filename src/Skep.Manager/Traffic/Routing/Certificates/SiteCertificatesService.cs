using Grpc.Core;
using Skep.Api;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;
using Source = Skep.V1.SiteCertificateStatus.Types.Source;

namespace Skep.Manager.Routing.Certificates;

/// <summary>Renews certificates on request, and shows the private CA.</summary>
public sealed class SiteCertificatesService(ClusterStore store, OrderCounts counts, TimeProvider time)
    : SiteCertificates.SiteCertificatesBase
{
    /// <summary>The results of the orders.</summary>
    public OrderCounts Counts => counts;

    /// <summary>The status of each host's certificate.</summary>
    public IReadOnlyDictionary<string, SiteCertificateStatus> Statuses() =>
        SiteCertificateView.Statuses(store.CaptureLists(), time.GetUtcNow());

    public override async Task<SiteCertificateStatus> Renew(RenewSiteCertificateRequest request, ServerCallContext context)
    {
        string host = HostNames.Normalize(request.Host)
            ?? throw Refusal.Invalid($"invalid host {UserText.Quote(UserText.Short(request.Host))}: expected a name like shop.example.com");
        var facts = SiteFacts.Of(store.CaptureLists());
        Site site = facts.Sites.FirstOrDefault(s => s.Host == host)
            ?? throw Refusal.NotFound($"no route serves {host} over HTTPS; `swarmctl route ls` lists the routes");
        if (facts.NextOrderAt(site) is null)
        {
            throw Refusal.Precondition(site.Issuer switch
            {
                Source.Secret => $"the certificate of {host} is from secret {site.Preferred!.Name}: set another with --route-certificate",
                Source.PrivateCa => $"the certificate of {host} is from the cluster's private CA, which renews it automatically",
                Source.None => $"ACME cannot validate the wildcard host {host} over HTTP: use --acme-dns-domains or --route-certificate",
                _ => "ACME is off: run `swarmctl cluster update default --acme-directory letsencrypt --acme-email ADDRESS`",
            });
        }
        try
        {
            await store.UpdateAsync(tx => MakeDue(tx, host), context.CancellationToken);
        }
        catch (StoreException e)
        {
            throw Refusal.From(e);
        }
        return Statuses().GetValueOrDefault(host) ?? new() { Host = host };
    }

    public override Task<PrivateCa> GetPrivateCa(GetPrivateCaRequest request, ServerCallContext context) => Task.FromResult(new PrivateCa
    {
        Certificate = store.Read(static view => StoredCertificates.PrivateCa.Find(view, StoredCertificates.Single))?.Chain
            ?? throw Refusal.NotFound("the cluster has no private CA yet: it is created for the first route to a name like shop.internal"),
    });

    // An order in progress is continued, not replaced.
    private void MakeDue(WriteTransaction tx, string host)
    {
        RoutingSettings settings = StoredSettings.Of(tx);
        StoredAcmeOrder order = OrderBackoff.Under(settings, StoredCertificates.Orders.Find(tx, host)) ?? OrderBackoff.First(settings);
        if (order.LimitedUntil?.ToDateTimeOffset() is { } until && until > time.GetUtcNow())
        {
            throw Refusal.Precondition($"the authority has asked for a delay until {until:u}: {order.Problem}");
        }
        StoredCertificates.Orders.Put(tx, host, new(OrderBackoff.Reset(order, settings)) { Problem = "" });
    }
}
