using Skep.Specs.Routes;
using Skep.V1;
using Source = Skep.V1.SiteCertificateStatus.Types.Source;

namespace Skep.Manager.Routing.Certificates;

/// <summary>A host that needs a certificate, and what the store has for it.</summary>
internal sealed record Site(string Host)
{
    /// <summary>Routers do not get the key of the console's host.</summary>
    public bool IsConsole { get; init; }

    /// <summary>The secrets that the host's services name.</summary>
    public IReadOnlyList<SecretCertificate> Secrets { get; init; } = [];

    /// <summary>The best secret that covers the host and has not lapsed.</summary>
    public SecretCertificate? Preferred { get; init; }

    public StoredSiteCertificate? Issued { get; init; }

    /// <summary>
    /// Whether ACME validates the host by DNS, which also works for wildcards and for hosts that the authority cannot reach.
    /// </summary>
    public bool UsesDns { get; init; }

    public IEnumerable<SecretCertificate> Covering => Secrets.Where(secret => secret.Bundle?.Covers(Host) == true);

    /// <summary>Who issues the host's certificates; <see cref="Source.None"/> if only a secret can provide one.</summary>
    public Source Issuer => this switch
    {
        { Preferred: not null } => Source.Secret,
        { UsesDns: true } => Source.Acme,
        _ when HostNames.IsPrivate(Host) => Source.PrivateCa,
        _ when HostNames.IsWildcard(Host) => Source.None,
        _ => Source.Acme,
    };

    /// <summary>The secret that is served. A lapsed one is the last resort.</summary>
    public SecretCertificate? SecretInUse => Preferred ?? (Issued is null ? Covering.MaxBy(static s => s.Bundle!.NotAfter) : null);

    public SiteCertificate? InUse => (SecretInUse?.Bundle, Issued) switch
    {
        ({ } own, _) => new() { Host = Host, Source = Source.Secret, Chain = own.Chain, Key = own.Key },
        (_, { } issued) => new() { Host = Host, Source = issued.Source, Chain = issued.Chain, Key = issued.Key },
        _ => null,
    };

    /// <summary>When the next certificate is due from the authority with a directory; the private CA has an empty one.</summary>
    public DateTimeOffset DueAt(string directory) =>
        Issued?.Directory == directory ? Issued.RenewAt.ToDateTimeOffset() : DateTimeOffset.MinValue;
}
