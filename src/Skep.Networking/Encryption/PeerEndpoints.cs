using System.Net;

namespace Skep.Networking.Encryption;

/// <summary>
/// Decides how to change WireGuard's peers, and at which endpoint to try each. An endpoint that works is never overwritten: WireGuard has
/// learned it from the peer's packets, and for a peer behind NAT there is no other source. Pure.
/// </summary>
/// <param name="saved">The endpoints that worked before a restart, by node.</param>
internal sealed class PeerEndpoints(IReadOnlyDictionary<string, IPEndPoint> saved)
{
    /// <summary>How long a candidate is tried: three attempts at a handshake.</summary>
    public static readonly TimeSpan TrialTime = TimeSpan.FromSeconds(15);

    // NATs forget an idle UDP flow after about 30 s.
    private const string KeepaliveSeconds = "25";

    // WireGuard's REJECT_AFTER_TIME.
    private static readonly TimeSpan SessionLifetime = TimeSpan.FromSeconds(180);

    private Dictionary<string, Trial> _trials = [];

    /// <summary>The endpoints at which peers have last responded, by node.</summary>
    public IEnumerable<KeyValuePair<string, IPEndPoint>> Working =>
        _trials.Where(static t => t.Value.Working is not null).Select(static t => KeyValuePair.Create(t.Key, t.Value.Working!));

    /// <summary>The arguments of <c>wg set</c> for each peer that must change.</summary>
    /// <param name="isAwaited">Whether checks are being sent to a peer, which they may fail to be if there is no route.</param>
    public List<string[]> Changes(EncryptionPlan plan, DeviceState device, Func<WantedPeer, bool> isAwaited, DateTimeOffset now)
    {
        _trials = plan.Peers.ToDictionary(
            static peer => peer.NodeId,
            peer => _trials.GetValueOrDefault(peer.NodeId) ?? new(peer.Candidates[0]) { Working = saved.GetValueOrDefault(peer.NodeId) });
        List<string[]> changes =
            [.. device.Peers.Keys.Except(plan.Peers.Select(static peer => peer.PublicKey))
                .Select(static key => (string[])["peer", key, "remove"])];
        string keepalive = plan.IsBehindNat ? KeepaliveSeconds : "off";
        foreach (WantedPeer peer in plan.Peers)
        {
            DevicePeer? present = device.Peers.GetValueOrDefault(peer.PublicKey);
            IPEndPoint? next = _trials[peer.NodeId].Next(peer.Candidates, present, isAwaited(peer), now);
            string allowed = $"{peer.Address}/32";
            if (next is not null || present?.AllowedAddresses != allowed || present.Keepalive != keepalive)
            {
                string[] endpoint = next is null ? [] : ["endpoint", $"{next}"];
                changes.Add(["peer", peer.PublicKey, .. endpoint, "allowed-ips", allowed, "persistent-keepalive", keepalive]);
            }
        }
        return changes;
    }

    private sealed class Trial(IPEndPoint advertised)
    {
        private IPEndPoint _advertised = advertised;
        private DateTimeOffset? _failingSince;
        private long _sentBytes;

        public IPEndPoint? Working { get; set; }

        // Null leaves the endpoint as it is.
        public IPEndPoint? Next(IReadOnlyList<IPEndPoint> candidates, DevicePeer? present, bool isAwaited, DateTimeOffset now)
        {
            if (!_advertised.Equals(candidates[0]))
            {
                (_advertised, Working, _failingSince) = (candidates[0], null, null);
                return _advertised;
            }
            if (present?.Endpoint is not { } endpoint)
            {
                _failingSince = null;
                return Working ?? _advertised;
            }
            bool isInUse = isAwaited || present.SentBytes > _sentBytes;
            _sentBytes = present.SentBytes;
            if (now - present.LastHandshake < SessionLifetime)
            {
                (Working, _failingSince) = (endpoint, null);
                return null;
            }

            // An idle peer has no handshakes either.
            if (!isInUse || now - (_failingSince ?? now) < TrialTime)
            {
                _failingSince ??= isInUse ? now : null;
                return null;
            }
            _failingSince = now;
            return candidates.SkipWhile(candidate => !candidate.Equals(endpoint)).Skip(1).FirstOrDefault() ?? _advertised;
        }
    }
}
