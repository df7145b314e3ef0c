namespace Skep.Raft.Transport;

/// <summary>What was learned from reaching a member at an address.</summary>
internal enum Sighting
{
    /// <summary>The address was known.</summary>
    Known,

    /// <summary>The member was expected there, and the others may not know that it was reached.</summary>
    News,

    /// <summary>As <see cref="News"/>, and the member was expected at another address.</summary>
    Elsewhere,
}

/// <summary>
/// The addresses at which the other members may be reached, in the order in which they are tried: where a member was last reached, its
/// address in the log, where others reached it, and finally the hints given at startup. None is trusted: the peer must authenticate.
/// </summary>
/// <param name="self">This member, which is not looked for.</param>
/// <param name="known">What is known from the start.</param>
internal sealed class PeerAddresses(RaftMember self, KnownAddresses known)
{
    /// <summary>
    /// How many members outside all groups are remembered: a member that waits to be added must be able to respond to its leader.
    /// </summary>
    public const int MaxStrangers = 32;

    private const int MaxOfEach = 2;

    /// <summary>A hint that led to another member is skipped for this long: each attempt costs both a handshake.</summary>
    private const long HintPauseMs = 15_000;

    private readonly Dictionary<ulong, IReadOnlyList<RaftMember>> _groups = [];
    private readonly Dictionary<ulong, Peer> _peers = Remembered(self, known.Seen);
    private readonly Lock _gate = new();
    private long _notes;
    private volatile string _own = self.Address;

    /// <summary>This member's own address; it is never dialed for another member.</summary>
    public string Own
    {
        get => _own;
        set => _own = value;
    }

    /// <summary>The addresses to try for a member, the best first.</summary>
    public IReadOnlyList<string> Of(ulong member, long nowMs)
    {
        lock (_gate)
        {
            IEnumerable<string> all = Found(member);
            if (_peers.GetValueOrDefault(member)?.HintsPausedUntilMs is not { } until || nowMs >= until)
            {
                all = all.Concat(known.Hints);
            }

            return [.. all.Where(a => a.Length > 0 && a != _own).Distinct()];
        }
    }

    /// <summary>Records the members of a group, with their addresses from its log.</summary>
    /// <returns>Those for whom there is another address to try.</returns>
    public IReadOnlyList<ulong> Configure(ulong group, IReadOnlyList<RaftMember> members)
    {
        lock (_gate)
        {
            ulong[] moved = [.. members.Where(m => m.Id != self.Id && !Found(m.Id).Contains(m.Address)).Select(static m => m.Id)];
            _groups[group] = members;
            return moved;
        }
    }

    /// <summary>Records an address at which a member was reached, or that it announced.</summary>
    public Sighting See(ulong member, string address)
    {
        lock (_gate)
        {
            if (member == self.Id || address.Length == 0)
            {
                return Sighting.Known;
            }

            bool isAnother = !Found(member).Concat(known.Hints).Contains(address);
            Peer peer = PeerOf(member);
            bool isToRemember = !peer.Seen.Contains(address);
            bool isNews = isToRemember || !peer.IsMet;
            peer.IsMet = true;
            peer.Seen = Before(address, peer.Seen);
            if (isToRemember)
            {
                known.OnSeen(ToRemember());
            }

            return isAnother ? Sighting.Elsewhere : isNews ? Sighting.News : Sighting.Known;
        }
    }

    /// <summary>Records an address at which others reached a member.</summary>
    /// <returns>Whether that is one more address to try.</returns>
    public bool Hear(ulong member, string address)
    {
        lock (_gate)
        {
            if (member == self.Id || address.Length == 0 || address == _own)
            {
                return false;
            }

            if (Found(member).Contains(address))
            {
                return false;
            }

            Peer peer = PeerOf(member);
            peer.Reported = Before(address, peer.Reported);
            return true;
        }
    }

    /// <summary>Records that another member responded at an address.</summary>
    public void Miss(ulong member, string address, long nowMs)
    {
        lock (_gate)
        {
            if (known.Hints.Contains(address))
            {
                PeerOf(member).HintsPausedUntilMs = nowMs + HintPauseMs;
            }
        }
    }

    /// <summary>
    /// The addresses to share with peers: this member's own, and those at which it has reached members of its groups since it started.
    /// Hints are omitted: they may be names that are valid only here, and a peer would close the stream over one.
    /// </summary>
    public IReadOnlyList<RaftMember> ToShare()
    {
        lock (_gate)
        {
            IEnumerable<RaftMember> met = _peers.Where(p => p.Value.IsMet && Configured(p.Key).Any()).Select(
                static p => new RaftMember(p.Key, p.Value.Seen[0]));
            return [new(self.Id, _own), .. met.Where(static m => StreamKind.IsValidAddress(m.Address))];
        }
    }

    private static Dictionary<ulong, Peer> Remembered(RaftMember self, IReadOnlyList<RaftMember> seen) => seen
        .Where(m => m.Id != self.Id && m.Address.Length > 0)
        .GroupBy(static m => m.Id)
        .Take(MaxStrangers)
        .ToDictionary(static m => m.Key, static m => new Peer { Seen = [.. m.Select(static a => a.Address).Distinct().Take(MaxOfEach)] });

    private static string[] Before(string latest, string[] others) => [latest, .. others.Where(a => a != latest).Take(MaxOfEach - 1)];

    private IEnumerable<string> Found(ulong member) =>
        _peers.TryGetValue(member, out Peer? peer) ? peer.Seen.Concat(Configured(member)).Concat(peer.Reported) : Configured(member);

    private IEnumerable<string> Configured(ulong member) =>
        _groups.Values.SelectMany(static g => g).Where(m => m.Id == member).Select(static m => m.Address);

    // A member that is in no group yet keeps all addresses.
    private RaftMember[] ToRemember() =>
        [.. _peers.Where(p => _groups.Values.All(static g => g.Count == 0) || Configured(p.Key).Any()).SelectMany(
            static p => p.Value.Seen.Select(a => new RaftMember(p.Key, a)))];

    private Peer PeerOf(ulong member)
    {
        if (!_peers.TryGetValue(member, out Peer? peer))
        {
            _peers[member] = peer = new Peer();
            var strangers = _peers.Where(p => p.Key != member && !Configured(p.Key).Any()).ToList();
            if (strangers.Count >= MaxStrangers)
            {
                _peers.Remove(strangers.MinBy(static s => s.Value.NotedAt).Key);
            }
        }

        peer.NotedAt = ++_notes;
        return peer;
    }

    private sealed class Peer
    {
        /// <summary>Where it was reached or announced itself, the latest first.</summary>
        public string[] Seen { get; set; } = [];

        /// <summary>Where others reached it.</summary>
        public string[] Reported { get; set; } = [];

        /// <summary>Whether that was since this member started; only such addresses are shared.</summary>
        public bool IsMet { get; set; }

        public long? HintsPausedUntilMs { get; set; }

        public long NotedAt { get; set; }
    }
}
