using Skep.V1;

namespace Skep.Manager.Routing.Routers;

/// <summary>The certificates by host, and the challenges, at one version of the store. Immutable, and shared by all streams.</summary>
internal sealed record SiteSnapshot(IReadOnlyDictionary<string, SiteCertificate> Certificates, IReadOnlySet<AcmeChallenge> Challenges)
{
    public static readonly SiteSnapshot Empty = new(new Dictionary<string, SiteCertificate>(), new HashSet<AcmeChallenge>());

    /// <summary>The next snapshot. It reuses what has not changed, up to the whole snapshot, so streams can compare references.</summary>
    public SiteSnapshot Next(IEnumerable<SiteCertificate> certificates, IEnumerable<AcmeChallenge> challenges)
    {
        Dictionary<string, SiteCertificate> byHost = new(StringComparer.Ordinal);
        bool isChanged = false;
        foreach (SiteCertificate certificate in certificates)
        {
            bool isSame = Certificates.TryGetValue(certificate.Host, out SiteCertificate? old) && old.Equals(certificate);
            byHost[certificate.Host] = isSame ? old! : certificate;
            isChanged |= !isSame;
        }
        isChanged |= byHost.Count != Certificates.Count;
        HashSet<AcmeChallenge> present = [.. challenges];
        return isChanged || !present.SetEquals(Challenges) ? new(isChanged ? byHost : Certificates, present) : this;
    }
}
