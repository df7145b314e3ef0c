using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Skep.Router.Monitoring;
using Skep.V1;
using static Skep.V1.SiteCertificateStatus.Types;

namespace Skep.Router.Tls;

/// <summary>The certificates by host. Replaced ones are left to the garbage collector, since connections may still use them.</summary>
internal sealed class CertificateTable(TimeProvider time, RouterLog log)
{
    private readonly Lock _gate = new();
    private readonly HostMap<Loaded> _byHost = new();
    private readonly ConcurrentDictionary<string, string> _problems = [];
    private readonly Lazy<SslServerAuthenticationOptions> _fallback = new(() => SelfSigned(time.GetUtcNow()));

    public SslServerAuthenticationOptions ForServerName(string name) => Find(name.AsSpan().TrimEnd('.'))?.Options ?? _fallback.Value;

    /// <summary>Whether a host has a certificate that its visitors can be expected to trust.</summary>
    public bool IsTrusted(ReadOnlySpan<char> host) => Find(host)?.Spec.Source is Source.Acme or Source.Secret;

    public IEnumerable<string> Problems() => _problems.Values;

    public void Set(IReadOnlyCollection<SiteCertificate> put, IReadOnlyCollection<string> removedHosts)
    {
        lock (_gate)
        {
            foreach (string host in removedHosts.Except(put.Select(static certificate => certificate.Host)))
            {
                _byHost.Remove(host);
                _problems.TryRemove(host, out _);
            }
            foreach (SiteCertificate certificate in put)
            {
                Put(certificate);
            }
        }
    }

    private Loaded? Find(ReadOnlySpan<char> host) => _byHost.Exact(host) ?? _byHost.Wildcard(host);

    private void Put(SiteCertificate spec)
    {
        Loaded? previous = _byHost.Of(spec.Host);
        try
        {
            // An unchanged certificate keeps its context, and with it the keys of its session tickets.
            if (!spec.Equals(previous?.Spec))
            {
                var chain = new X509Certificate2Collection();
                chain.ImportFromPem(spec.Chain);
                _byHost.Set(spec.Host, new Loaded(spec, OptionsFor(X509Certificate2.CreateFromPem(spec.Chain, spec.Key), chain)));
            }
            _problems.TryRemove(spec.Host, out _);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or NotSupportedException)
        {
            string used = previous is null ? "a self-signed one is used" : "the previous one stays in use";
            log.Problem(_problems[spec.Host] = $"the certificate of {spec.Host} cannot be loaded, and {used}: {e.Message}");
        }
    }

    private static SslServerAuthenticationOptions OptionsFor(X509Certificate2 leaf, X509Certificate2Collection? chain) => new()
    {
        // Offline, it fetches neither missing issuers nor OCSP responses from the URLs in a user's certificate.
        ServerCertificateContext = SslStreamCertificateContext.Create(leaf, chain, offline: true),
        ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
#pragma warning disable CA5398 // The system's default may include older versions.
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
#pragma warning restore CA5398
    };

    private static SslServerAuthenticationOptions SelfSigned(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Skep router: no certificate for this host", key, HashAlgorithmName.SHA256);
        return OptionsFor(request.CreateSelfSigned(now.AddDays(-1), now.AddYears(1)), null);
    }

    private sealed record Loaded(SiteCertificate Spec, SslServerAuthenticationOptions Options);
}
