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
/// TLS by the cluster's own certificates, for clients that compare the certificate with the address they connected to, as
/// browsers and ZooKeeper's do. This manager signs one that holds its addresses, and signs another when a client comes to an address
/// that is new here, or when its node's certificate is renewed or the root changes.
/// </summary>
/// <param name="store">The cluster, which has the key to sign with.</param>
/// <param name="identity">Who this manager is.</param>
/// <param name="hosts">Names and addresses that clients may know it by, whatever they connect to.</param>
internal sealed partial class ClusterTls(
    ClusterStore store, NodeIdentitySource identity, IReadOnlyCollection<string> hosts, TimeProvider time, ILogger<ClusterTls> logger)
{
    /// <summary>Addresses of this machine in one certificate. A machine with more has one made for those that are used.</summary>
    private const int MaxAddresses = 64;

    /// <summary>How long a cluster without a key to sign with is not asked again: all clients wait while it is.</summary>
    private static readonly TimeSpan RefusedPause = TimeSpan.FromMinutes(1);

    // Of the loopback's addresses these two: whoever is on this machine can connect to millions more.
    private readonly string[] _hosts = [.. hosts, $"{IPAddress.Loopback}", $"{IPAddress.IPv6Loopback}"];
    private readonly Lock _gate = new();
    private readonly HashSet<string> _addresses = [];
    private readonly ServerTls _nodes = new(identity);
    private NodeIdentity? _of;
    private ServerTls? _signed;
    private bool _isDue = true;
    private long? _refusedAt;

    /// <summary>How a connection is answered.</summary>
    /// <param name="address">This machine's address that it came to.</param>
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
            // The node's certificate serves those who ask for its role or id.
            return (_signed ?? _nodes).ForClients();
        }
    }

    /// <summary>Those of some names and addresses that a certificate can hold, and localhost.</summary>
    public static IReadOnlyCollection<string> Hosts(params string[] given) =>
        [.. given.Append("localhost")
            .Select(static h => h.Trim('[', ']'))
            .Where(static h => Uri.CheckHostName(h) != UriHostNameType.Unknown
                && !(IPAddress.TryParse(h, out IPAddress? ip) && ListenAddress.IsWildcard(ip)))
            .Distinct(StringComparer.OrdinalIgnoreCase)];

    private bool IsNew(IPAddress address)
    {
        // Without the number of the interface that a link-local address may have.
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
                // The last one is good still for those who know the other addresses.
                return;
            }
        }
        // Where there is none, another client has it tried again.
        (_of, _signed, _isDue) = signed is null ? (null, null, true) : (own, new ServerTls(new NodeIdentitySource(signed)), false);
    }

    [LoggerMessage(
        EventId = 2413,
        Level = LogLevel.Warning,
        Message = "Clients are shown a certificate without this manager's addresses, since {Reason}: they must expect "
            + "the name swarm-manager, or the manager needs --coordination-tls-cert or --console-tls-cert")]
    private static partial void LogUnsigned(ILogger logger, string reason);
}
