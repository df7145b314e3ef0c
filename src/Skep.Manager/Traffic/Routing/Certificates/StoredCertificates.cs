using Docker.Swarmkit.V1;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>The records of site certificates. The control API withholds the content of those with private keys.</summary>
internal static class StoredCertificates
{
    /// <summary>The key of the account and of the private CA.</summary>
    public const string Single = "default";

    private const string IssuedKind = ConfidentialKinds.Prefix + "site-certificate.v1";
    private const string OrderKind = ConfidentialKinds.Prefix + "acme-order.v1";
    private const string LapsedKind = "skep.lapsed-secret.v1";

    /// <summary>By host.</summary>
    public static readonly StoredKind<StoredSiteCertificate> Issued = new(IssuedKind, StoredSiteCertificate.Parser);

    /// <summary>By host.</summary>
    public static readonly StoredKind<StoredAcmeOrder> Orders = new(OrderKind, StoredAcmeOrder.Parser);

    /// <summary>By the secret's ID.</summary>
    public static readonly StoredKind<StoredLapsedSecret> Lapsed = new(LapsedKind, StoredLapsedSecret.Parser);

    public static readonly StoredKind<StoredAcmeAccount> Account =
        new(ConfidentialKinds.Prefix + "acme-account.v1", StoredAcmeAccount.Parser);

    public static readonly StoredKind<StoredSiteCertificate> PrivateCa =
        new(ConfidentialKinds.Prefix + "private-ca.v1", StoredSiteCertificate.Parser);

    public static bool IsOrder(Resource resource) => resource.Kind == OrderKind;

    /// <summary>Whether the resource takes part in the choice of a host's certificate.</summary>
    public static bool AffectsChoice(Resource resource) => resource.Kind is IssuedKind or LapsedKind;
}
