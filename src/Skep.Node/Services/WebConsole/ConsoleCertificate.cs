using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Skep.Manager.Routing;
using Skep.Manager.Routing.Certificates;
using Skep.Store;

namespace Skep.Node.Services.WebConsole;

/// <summary>The certificate of the cluster's console host. Each handshake reads the store, so a renewal applies at once.</summary>
internal sealed class ConsoleCertificate(ClusterStore store)
{
    private volatile Loaded? _loaded;

    public string Host() => store.Read(StoredSettings.Of).ConsoleHost;

    /// <summary>The TLS options for a client that requests a name; null for another name, or if the host has no certificate yet.</summary>
    public SslServerAuthenticationOptions? For(string name)
    {
        if (store.Read(SiteCertificateView.ForConsole) is not { } stored || !stored.Host.Equals(name, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }
        if (_loaded is not { } loaded || loaded.Chain != stored.Chain)
        {
            var issuers = new X509Certificate2Collection();
            issuers.ImportFromPem(stored.Chain);
            issuers.RemoveAt(0);
            _loaded = loaded = new(
                stored.Chain, SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(stored.Chain, stored.Key), issuers, true));
        }
        return new() { ServerCertificateContext = loaded.Context, EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13 };
    }

    private sealed record Loaded(string Chain, SslStreamCertificateContext Context);
}
