using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Identity.Certificates;

/// <summary>Checks whether a certificate was issued by the cluster's root. The machine's own trust store is ignored.</summary>
public static class TrustedChain
{
    private static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    /// <summary>
    /// A policy for TLS that trusts only this root. It downloads nothing and uses no revocation lists; removed nodes are refused by their
    /// id.
    /// </summary>
    public static X509ChainPolicy Policy(RootCa root, bool peerIsServer)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(root.Roots);
        policy.ApplicationPolicy.Add(peerIsServer ? ServerAuthentication : ClientAuthentication);
        return policy;
    }

    /// <summary>
    /// .NET parses the machine's trust store before it builds the first chain, even one that ignores it. This begins that in the
    /// background; a failure recurs in that build.
    /// </summary>
    public static void WarmUp() => _ = Task.Run(static () =>
    {
        using var store = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        return store.Certificates.Count;
    });

    /// <summary>Checks a certificate and returns its issuer.</summary>
    /// <param name="intermediates">Possible certificates between it and the root.</param>
    /// <param name="now">When it must be valid.</param>
    /// <param name="allowExpired">Whether an expired certificate is acceptable; it is for its own renewal.</param>
    /// <exception cref="CertificateException">The root has not issued it, or it is not valid at that time.</exception>
    public static X509Certificate2 Issuer(
        X509Certificate2 certificate,
        X509Certificate2Collection intermediates,
        RootCa root,
        DateTimeOffset now,
        bool allowExpired = false)
    {
        X509ChainPolicy policy = Policy(root, peerIsServer: false);
        policy.ExtraStore.AddRange(intermediates);
        policy.VerificationTimeIgnored = false;
        policy.VerificationTime = now.LocalDateTime;
        if (allowExpired)
        {
            policy.VerificationFlags |= X509VerificationFlags.IgnoreNotTimeValid;
        }

        using var chain = new X509Chain { ChainPolicy = policy };
        if (chain.Build(certificate) && chain.ChainElements.Count >= 2)
        {
            return chain.ChainElements[1].Certificate;
        }

        if (SameNameChain.Issuer(certificate, intermediates, root.Roots, ClientAuthentication, allowExpired ? null : now) is { } issuer)
        {
            return issuer;
        }

        string why = OutOfTime(certificate, allowExpired ? null : now)
            ?? string.Join("; ", chain.ChainStatus.Select(s => s.StatusInformation.Trim()));
        throw new CertificateException($"the certificate of {certificate.Subject} is not valid for this cluster: {why}");
    }

    /// <summary>Whether a root's own key has signed a certificate, whatever its dates.</summary>
    internal static bool IsIssuedDirectly(X509Certificate2 certificate, RootCa root) =>
        SameNameChain.Issuer(certificate, [], root.Roots, ClientAuthentication, now: null) is not null;

    /// <summary>
    /// Completes TLS's own check of a peer's certificate. Returns the reason for refusing the peer, or null to accept it. It does not check
    /// which node the peer is.
    /// </summary>
    internal static string? Refusal(
        X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, RootCa root, bool peerIsServer, DateTimeOffset now)
    {
        if (errors == SslPolicyErrors.None)
        {
            return null;
        }

        if (certificate is not X509Certificate2 shown)
        {
            return "the peer sent no certificate";
        }

        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
        {
            return $"the peer is not a manager: its certificate belongs to {shown.Subject}";
        }

        X509Certificate2Collection sent = chain is null ? [] : chain.ChainPolicy.ExtraStore;
        Oid usage = peerIsServer ? ServerAuthentication : ClientAuthentication;
        return SameNameChain.Issuer(shown, sent, root.Roots, usage, now) is not null
            ? null
            : $"the peer's certificate was rejected: "
            + $"{OutOfTime(shown, now) ?? $"it was issued by another CA ({shown.Issuer}), not by this cluster's CA"}";
    }

    // If a certificate is expired or not valid yet, a clock is usually wrong, so the message contains both times.
    private static string? OutOfTime(X509Certificate2 certificate, DateTimeOffset? now)
    {
        (DateTime from, DateTime until) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
        return now is not { } time || (from <= time && time <= until)
            ? null
            : $"{(time < from ? $"it is not valid before {from:u}" : $"it expired at {until:u}")}, and the local time is "
            + $"{time.ToUniversalTime():u}; "
                + "check the clocks of both machines (timedatectl)";
    }
}
