using Skep.Node.Traffic;
using Skep.V1;

namespace Skep.Node.Services.Router;

/// <summary>Gives the router its certificates and challenges, and takes them and its routes away while its node may not route.</summary>
internal sealed class RouterFeed(TrafficProcess process, SavedCertificates certificates)
{
    public int CertificateCount => certificates.Count;

    /// <summary>Applies what was saved before the node's start.</summary>
    public void Load()
    {
        IReadOnlyList<SiteCertificate> saved = certificates.Load();
        process.Change(table => table.Put(saved.Select(static site => Item(site.Host, site))));
        process.StartRouter();
    }

    /// <summary>Applies a whole update of the leader, which also shows that the node may route.</summary>
    public void Apply(RouterUpdate update) => Apply(update, servesRoutes: true);

    /// <summary>Waits until the router has all updates so far.</summary>
    public Task UntilAppliedAsync(CancellationToken ct) => process.UntilAppliedAsync(ct);

    /// <summary>Removes all routes and keys, also from the disk. A removed node gets no table that would remove its routes.</summary>
    public void Revoke() => Apply(new() { Complete = true }, servesRoutes: false);

    private static TrafficItem Item(string host, SiteCertificate? site) =>
        new() { Kind = TrafficItem.Types.Kind.Certificate, Key = host, Certificate = site };

    private void Apply(RouterUpdate update, bool servesRoutes) => process.Change(table =>
    {
        (List<SiteCertificate> put, List<string> removed) = certificates.Apply(update);
        table.Put(put.Select(static site => Item(site.Host, site)).Concat(removed.Select(static host => Item(host, null))));
        table.SetChallenges(update.Challenges);
        table.ServeRoutes(servesRoutes);
    });
}
