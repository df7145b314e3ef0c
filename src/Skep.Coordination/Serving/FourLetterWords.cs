using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>Serves ZooKeeper's four-letter words with the same text as ZooKeeper, because monitoring tools parse it.</summary>
/// <param name="allowed">The enabled words.</param>
/// <param name="settings">The output of <c>conf</c>: one name=value per line.</param>
internal sealed class FourLetterWords(IReadOnlySet<string> allowed, Func<string> settings)
{
    /// <summary>All supported words.</summary>
    public static readonly IReadOnlySet<string> All = new HashSet<string>
    {
        "conf", "cons", "crst", "dump", "envi", "isro", "mntr", "ruok", "srst", "srvr", "stat", "wchc", "wchp", "wchs",
    };

    private const string Version = "3.8.0-skep";

    /// <summary>Whether the first four bytes are such a word. As a frame length they would be far too large.</summary>
    public static bool TryRead(ReadOnlySequence<byte> bytes, out string word)
    {
        Span<byte> four = stackalloc byte[4];
        bytes.Slice(0, 4).CopyTo(four);
        bool isWord = !four.ContainsAnyExceptInRange((byte)'a', (byte)'z');
        word = isWord ? Encoding.ASCII.GetString(four) : "";
        return isWord;
    }

    public byte[] Handle(string word, MemberView view) => Encoding.UTF8.GetBytes(
        !All.Contains(word) || !allowed.Contains(word)
            ? $"{word} is not executed because it is not in the whitelist.\n"
            : Text(word, view));

    private string Text(string word, MemberView v)
    {
        var text = new StringBuilder();
        switch (word)
        {
            case "ruok":
                return "imok";
            case "isro":
                return v.IsPartitioned ? "ro" : "rw";
            case "conf":
                return settings();
            case "envi":
                return $"Environment:\nzookeeper.version={Version}\nhost.name={Environment.MachineName}\ndotnet.version="
                    + $"{Environment.Version}\nos.name=Linux\nos.arch={RuntimeInformation.OSArchitecture}\nos.version="
                    + $"{Environment.OSVersion.Version}\n";
            case "srvr" or "stat":
                return Server(v, word == "stat");
            case "mntr":
                text.Append(CultureInfo.InvariantCulture, $"zk_version\t{Version}\nzk_server_state\t{Mode(v)}\n");
                text.Append(v.IsAlone ? "" : $"zk_peer_state\t{PeerState(v)}\n");
                foreach ((string name, _, Func<MemberView, double?> read) in NamedStats.All)
                {
                    if (read(v) is { } value)
                    {
                        text.Append(CultureInfo.InvariantCulture, $"zk_{name}\t{value:0.####}\n");
                    }
                }
                return text.ToString();
            case "cons":
                foreach (Connection c in v.Connections)
                {
                    text.Append(Line(c, v)).Append('\n');
                }
                return text.Append('\n').ToString();
            case "dump":
                text.Append(CultureInfo.InvariantCulture, $"SessionTracker dump:\nGlobal Sessions({v.Tree.Sessions.Count}):\n");
                foreach ((long id, Tree.Session session) in v.Tree.Sessions)
                {
                    text.Append(CultureInfo.InvariantCulture, $"0x{id:x}\t{session.TimeoutMs}ms\n");
                }
                text.Append(
                    CultureInfo.InvariantCulture,
                    $"ephemeral nodes dump:\nSessions with Ephemerals "
                    + $"({v.Tree.Sessions.Count(static s => s.Value.Ephemerals.Count > 0)}):\n");
                foreach ((long id, Tree.Session session) in v.Tree.Sessions.Where(static s => s.Value.Ephemerals.Count > 0))
                {
                    text.Append(CultureInfo.InvariantCulture, $"0x{id:x}:\n");
                    foreach (string path in v.Tree.Ephemerals(id, "/"))
                    {
                        text.Append('\t').Append(path).Append('\n');
                    }
                }
                return text.ToString();
            case "wchs":
                return $"{v.Watches.Sessions} connections watching {v.Watches.Paths} paths\nTotal watches:{v.Watches.Count}\n";
            case "wchc":
                foreach ((long id, IEnumerable<string> paths) in v.Watches.BySession())
                {
                    text.Append(CultureInfo.InvariantCulture, $"0x{id:x}\n").Append(string.Concat(paths.Select(static p => $"\t{p}\n")));
                }
                return text.Append('\n').ToString();
            case "wchp":
                foreach ((string path, IEnumerable<long> sessions) in v.Watches.ByPath())
                {
                    text.Append(path).Append('\n').Append(string.Concat(sessions.Select(static s => $"\t0x{s:x}\n")));
                }
                return text.Append('\n').ToString();
            case "srst":
                v.Stats.Reset();
                return "Server stats reset.\n";
            default:
                foreach (Connection c in v.Connections)
                {
                    c.Stats.Reset();
                }
                return "Connection stats reset.\n";
        }
    }

    private static string Mode(MemberView v) => v.GroupStatus switch
    {
        { Leads: true } => v.GroupStatus.Members > 1 ? "leader" : "standalone",
        _ when v.IsPartitioned => "read-only",
        { Observes: true } => "observer",
        _ => "follower",
    };

    private static string PeerState(MemberView v) => v.GroupStatus switch
    {
        { Leads: true } => "leading - broadcast",
        { LeaderId: 0 } => "looking",
        { Observes: true } => "observing - broadcast",
        _ => "following - broadcast",
    };

    private static string Server(MemberView v, bool withClients)
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"Zookeeper version: {Version}\n");
        if (withClients)
        {
            text.Append("Clients:\n");
            foreach (Connection c in v.Connections)
            {
                text.Append(Line(c)).Append('\n');
            }
            text.Append('\n');
        }
        text.Append(
            CultureInfo.InvariantCulture,
            $"Latency min/avg/max: {v.Stats.Latencies.MinMs}/{v.Stats.Latencies.AverageMs:0.####}/{v.Stats.Latencies.MaxMs}\n");
        text.Append(
            CultureInfo.InvariantCulture,
            $"Received: {v.Stats.Received}\nSent: {v.Stats.Sent}\nConnections: {v.Connections.Count}\nOutstanding: "
            + $"{v.Stats.Outstanding}\n");
        text.Append(CultureInfo.InvariantCulture, $"Zxid: 0x{v.Tree.LastZxid:x}\nMode: {Mode(v)}\nNode count: {v.Tree.Count}\n");
        return text.ToString();
    }

    private static string Line(Connection c, MemberView? whole = null)
    {
        var text = new StringBuilder();
        text.Append(
            CultureInfo.InvariantCulture,
            $" /{c.Peer.Endpoint}[1](queued={c.Pending.Count},recved={c.Stats.Received},sent={c.Stats.Sent}");
        if (whole is not null && c.SessionId != 0)
        {
            (OpCode op, int xid, long zxid, long latencyMs, long atMs) = c.Stats.Last;
            Latencies all = c.Stats.Latencies;
            text.Append(
                CultureInfo.InvariantCulture,
                $",sid=0x{c.SessionId:x},lop={Short(op)},est={whole.ClockBeganMs + c.BegunMs},to={c.TimeoutMs},lcxid=0x"
                + $"{(long)xid:x},lzxid=0x{zxid:x}");
            text.Append(
                CultureInfo.InvariantCulture,
                $",lresp={atMs},llat={latencyMs},minlat={all.MinMs},avglat={all.AverageMs:0},maxlat={all.MaxMs}");
        }
        return text.Append(')').ToString();
    }

    // ZooKeeper's four-letter abbreviation of the last operation; that of an unknown opcode may be shorter.
    private static string Short(OpCode op) => op switch
    {
        OpCode.CreateSession => "SESS",
        OpCode.CheckWatches => "CHKW",
        OpCode.RemoveWatches => "REMW",
        OpCode.MultiRead => "MLTR",
        OpCode.SetWatches2 => "STW2",
        _ => string.Concat(op.ToString().Take(4)).ToUpperInvariant(),
    };
}
