using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Skep.Kafka;
using Skep.Kafka.Client;
using Skep.V1;

namespace Skep.Streams.Mirrors.Source;

/// <summary>A connection to a broker of a mirror's source, or to the simulation's stand-in for it.</summary>
internal interface ISourceConnection : IDisposable
{
    Task<TResponse> SendAsync<TResponse>(IKafkaStructure request, short version, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse>;
}

internal delegate Task<ISourceConnection> SourceDialer(MirrorSource source, DnsEndPoint broker, CancellationToken ct);

/// <summary>A TCP connection with the mirror's TLS settings and login.</summary>
internal sealed class SourceConnection(BrokerConnection connection) : ISourceConnection
{
    public static async Task<ISourceConnection> OpenAsync(MirrorSource source, DnsEndPoint broker, CancellationToken ct)
    {
        var options = new KafkaClientOptions("skep-mirror", [broker])
        {
            Tls = () => TlsOf(source),
            Login = source.User.Length == 0 ? null : new SaslLogin(source.User, source.Password)
            {
                Mechanism = source.Mechanism,
                AllowsPlainWithoutTls = source.AllowsPlainWithoutTls,
            },
        };
        return new SourceConnection(await BrokerConnection.ConnectAsync(broker.Host, broker.Port, options, ct));
    }

    /// <summary>Parses host:port; null if it is not that.</summary>
    public static DnsEndPoint? ParseServer(string server) =>
        server.LastIndexOf(':') is > 0 and var colon && server[..colon].Trim('[', ']') is var host
            && Uri.CheckHostName(host) != UriHostNameType.Unknown && ushort.TryParse(server.AsSpan(colon + 1), out ushort port) && port > 0
            ? new DnsEndPoint(host, port)
            : null;

    /// <returns>null for plaintext.</returns>
    /// <exception cref="CryptographicException">A certificate or the key is invalid.</exception>
    public static SslClientAuthenticationOptions? TlsOf(MirrorSource source)
    {
        if (!source.Tls)
        {
            return null;
        }

        var tls = new SslClientAuthenticationOptions { TargetHost = source.ServerName.Length > 0 ? source.ServerName : null };
        if (source.CertificatePem.Length + source.KeyPem.Length > 0)
        {
            tls.ClientCertificateContext = SslStreamCertificateContext.Create(
                X509Certificate2.CreateFromPem(source.CertificatePem, source.KeyPem), Certificates(source.CertificatePem), offline: true);
        }

        if (source.CaPem.Length > 0)
        {
            tls.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(Certificates(source.CaPem));
        }

        return tls;
    }

    public Task<TResponse> SendAsync<TResponse>(IKafkaStructure request, short version, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse> => connection.SendAsync<TResponse>(request, version, ct);

    public void Dispose() => connection.Dispose();

    private static X509Certificate2Collection Certificates(string pem)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(pem);
        return certificates.Count > 0 ? certificates : throw new CryptographicException("expected a certificate in PEM format");
    }
}
