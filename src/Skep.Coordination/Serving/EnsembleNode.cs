using System.Globalization;
using System.Text;
using Skep.Coordination.Replication;
using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>
/// Keeps <c>/zookeeper/config</c>, where clients read (by getConfig) the list of members and where each serves clients. The leader writes
/// who the members are, and each member its own client address.
/// </summary>
internal sealed class EnsembleNode(
    MemberOptions options, IConsensus consensus, Replica replica, RequestPipeline requests, Outbox outbox)
{
    private const string ConfigPath = "/zookeeper/config";
    private const string VersionLine = "\nversion=";

    /// <summary>
    /// Right after a start, clients may be served before this member's address is in the node. A read of the node then waits this long at
    /// most, and returns what is known.
    /// </summary>
    private const int AddressTimeoutMs = 5_000;

    // The path as encoded in requests, with its length prefix.
    private static readonly byte[] PathInRequests = [0, 0, 0, (byte)ConfigPath.Length, .. "/zookeeper/config"u8];

    // Clients that wait for this member's address, the longest waiting first.
    private readonly List<WaitingRequest> _awaitingAddress = [];

    // With these members, this address and this version of the node, the node needed no change.
    private (string Members, string? Client, long Zxid) _upToDateFor = ("", null, 0);

    // For these a change was sent to the leader, at this time.
    private (string Members, string? Client, long Zxid) _sentFor = ("", null, 0);
    private long _sentMs = long.MinValue / 2;

    /// <summary>The leader has changed: the node is checked again immediately.</summary>
    public void LeaderChanged()
    {
        _upToDateFor = ("", null, 0);
        _sentMs = long.MinValue / 2;
    }

    /// <summary>Updates the node if it differs from what this member knows.</summary>
    /// <param name="leads">Whether this member leads.</param>
    public void Update(bool leads, long nowMs)
    {
        replica.Tree.Exists(ConfigPath, out Stat stat);
        (string Members, string? Client, long Zxid) now = (consensus.Members, options.ClientAddress(), stat.Mzxid);
        if (now.Members.Length == 0 || now == _upToDateFor || (now == _sentFor && nowMs - _sentMs < RequestPipeline.MinResendMs))
        {
            return;
        }
        string current = Read(replica.Tree);
        string wanted = Ensemble.Format(leads ? now.Members : current, current, consensus.OwnAddress, now.Client);
        if (wanted == current)
        {
            _upToDateFor = now;
            return;
        }

        // The write may be lost, or fail since another member's came first: then it is sent again.
        (_sentMs, _sentFor) = (nowMs, now);
        string text = string.Create(CultureInfo.InvariantCulture, $"{wanted}{VersionLine}{replica.Tree.LastZxid:x}");
        outbox.AddWrite(Write.Own(OpCode.SetData, new SetDataRequest(ConfigPath, Encoding.UTF8.GetBytes(text), stat.Version)));
    }

    /// <summary>Holds a read of the node back while this member's address is not in it. Returns whether it did.</summary>
    public bool TryHold(Connection connection, int xid, OpCode op, ReadOnlyMemory<byte> body, long nowMs)
    {
        if (op != OpCode.GetData || !body.Span.StartsWith(PathInRequests) || connection.IsReadOnly || HasOwnAddress())
        {
            return false;
        }
        _awaitingAddress.Add(requests.AddHeldRead(connection, xid, op, body, nowMs));
        return true;
    }

    /// <summary>Responds to the clients that wait for this member's address once it is in the node. Call it after each command.</summary>
    public void ReleaseIfAddressIsThere()
    {
        if (_awaitingAddress.Count > 0 && HasOwnAddress())
        {
            Release(_awaitingAddress.Count);
        }
    }

    /// <summary>Responds to those that have waited too long.</summary>
    public void ReleaseOverdue(long nowMs)
    {
        ReleaseIfAddressIsThere();
        if (_awaitingAddress.Count == 0)
        {
            return;
        }
        int overdue = _awaitingAddress.FindIndex(read => nowMs - read.Request.CameMs < AddressTimeoutMs);
        Release(overdue < 0 ? _awaitingAddress.Count : overdue);
        _awaitingAddress.RemoveAll(static read => read.Connection.State != ConnectionState.Open);
    }

    private void Release(int count)
    {
        List<WaitingRequest> due = _awaitingAddress.GetRange(0, count);
        _awaitingAddress.RemoveRange(0, count);
        foreach (WaitingRequest read in due)
        {
            if (read.Connection.IsLinearizable)
            {
                outbox.RequestReadIndex(read);
            }
            else
            {
                requests.Release(read);
            }
        }
    }

    private bool HasOwnAddress() =>
        options.ClientAddress() is not { } client || Ensemble.Lists(Read(replica.Tree), consensus.OwnAddress, client);

    /// <summary>The members' lines in a tree.</summary>
    public static string Read(ZnodeTree tree)
    {
        tree.GetData(Caller.Own, ConfigPath, out GetDataResponse outcome);
        return Encoding.UTF8.GetString(outcome.Data.GetValueOrDefault().Span).Split(VersionLine)[0];
    }
}
