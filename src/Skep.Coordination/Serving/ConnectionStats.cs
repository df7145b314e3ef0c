using Skep.Jute;

namespace Skep.Coordination.Serving;

/// <summary>The statistics of a connection, which also count towards its member's.</summary>
internal sealed class ConnectionStats(MemberStats ofMember)
{
    public long Received { get; private set; }

    public long Sent { get; private set; }

    public Latencies Latencies { get; } = new();

    /// <summary>The last operation with a response; initially the start of the session.</summary>
    public (OpCode Op, int Xid, long Zxid, long LatencyMs, long AtMs) Last { get; private set; } = (OpCode.CreateSession, 0, 0, 0, 0);

    public void Receive()
    {
        Received++;
        ofMember.Received++;
    }

    public void Send()
    {
        Sent++;
        ofMember.Sent++;
    }

    public void RecordResponse(OpCode op, int xid, long zxid, long cameMs, long nowMs)
    {
        Last = (op, xid, zxid, nowMs - cameMs, nowMs);
        Latencies.Add(nowMs - cameMs);
        ofMember.Latencies.Add(nowMs - cameMs);
    }

    public void Reset()
    {
        (Received, Sent) = (0, 0);
        Latencies.Reset();
    }
}
