using System.Net;
using System.Net.Security;
using Microsoft.Extensions.Logging;
using Skep.Identity;
using Skep.Identity.Certificates;
using Skep.Identity.Tls;
using Skep.Manager.Certificates;
using Skep.Node.Addresses;
using Skep.Store;

namespace Skep.Node.Services;

/// <summary>
/// TLS with a certificate from the cluster CA, for clients that verify the host name, such as browsers and ZooKeeper clients. The manager
/// issues one with its addresses, and reissues it when a client connects to a new address, the node's certificate is renewed, or the root
/// CA changes.
/// </summary>
/// <param name="store">Holds the CA's signing key.</param>
/// <param name="hosts">The names and addresses that the certificate always includes.</param>
internal sealed partial class ClusterTls(
    ClusterStore store, NodeIdentitySource identity, IReadOnlyCollection<string> hosts, TimeProvider time, ILogger<ClusterTls> logger)
{
    /// <summary>
    /// The maximum number of local addresses in one certificate. Beyond it, the certificate is reissued for those in use.
    /// </summary>
    private const int MaxAddresses = 64;

    /// <summary>The retry delay if the cluster has no signing key. All clients wait during an attempt.</summary>
    private static readonly TimeSpan RefusedPause = TimeSpan.FromMinutes(1);

    // Only these two loopback addresses: a local user could connect to millions more.
    private readonly string[] _hosts = [.. hosts, $"{IPAddress.Loopback}", $"{IPAddress.IPv6Loopback}"];
    private readonly Lock _gate = new();
    private readonly HashSet<string> _addresses = [];
    private readonly ServerTls _nodes = new(identity);
    private NodeIdentity? _of;
    private ServerTls? _signed;
    private bool _isDue = true;
    private long? _refusedAt;

    /// <summary>The TLS options for a connection.</summary>
    /// <param name="address">The local address of the connection.</param>
    public SslServerAuthenticationOptions For(IPAddress address)
    {
        lock (_gate)
        {
            NodeIdentity own = identity.Current;
            _isDue |= IsNew(address) || !ReferenceEquals(own, _of);
            if (_isDue && (_refusedAt is not { } at || time.GetElapsedTime(at) >= RefusedPause))
            {
                Sign(own);
            }
            // The node's certificate works for clients that expect its role or ID.
            return (_signed ?? _nodes).ForClients();
        }
    }

    /// <summary>The given names and addresses that are valid in a certificate, plus localhost.</summary>
    public static IReadOnlyCollection<string> Hosts(params string[] given) =>
        [.. given.Append("localhost")
            .Select(static h => h.Trim('[', ']'))
            .Where(static h => Uri.CheckHostName(h) != UriHostNameType.Unknown
                && !(IPAddress.TryParse(h, out IPAddress? ip) && ListenAddress.IsWildcard(ip)))
            .Distinct(StringComparer.OrdinalIgnoreCase)];

    private bool IsNew(IPAddress address)
    {
        // Drop the scope ID of a link-local address.
        string text = new IPAddress(address.GetAddressBytes()).ToString();
        if (IPAddress.IsLoopback(address) || _addresses.Contains(text))
        {
            return false;
        }
        if (_addresses.Count == MaxAddresses)
        {
            _addresses.Clear();
        }
        return _addresses.Add(text);
    }

    private void Sign(NodeIdentity own)
    {
        NodeIdentity? signed = null;
        try
        {
            signed = OwnCertificate.WithHosts(store, own, [.. _hosts.Union(_addresses)], time);
            _refusedAt = null;
        }
        catch (CertificateException e)
        {
            if (_refusedAt is null)
            {
                LogUnsigned(logger, e.Message);
            }
            _refusedAt = time.GetTimestamp();
            if (ReferenceEquals(own, _of))
            {
                // The previous certificate is still valid for the other addresses.
                return;
            }
        }
        // If signing failed, the next client triggers a retry.
        (_of, _signed, _isDue) = signed is null ? (null, null, true) : (own, new ServerTls(new NodeIdentitySource(signed)), false);
    }

    [LoggerMessage(
        EventId = 2413,
        Level = LogLevel.Warning,
        Message = "Serving a certificate without this manager's addresses, because {Reason}. Clients must expect "
            + "the name swarm-manager, or you must set --coordination-tls-cert or --console-tls-cert")]
    private static partial void LogUnsigned(ILogger logger, string reason);
}
