using System.Buffers;
using System.Buffers.Binary;
using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Replication;

/// <summary>The type of a write. The numbers are stored on disk and sent between members, so they never change.</summary>
internal enum WriteKind
{
    /// <summary>Open a session.</summary>
    Open = 1,

    /// <summary>Resume a session on a new connection.</summary>
    Attach = 2,

    /// <summary>A client's request.</summary>
    Request = 3,

    /// <summary>Expire a session.</summary>
    Expire = 4,

    /// <summary>A request of the service itself.</summary>
    Own = 5,

    /// <summary>Remove an empty container or an expired TTL node, if that is still due.</summary>
    Passed = 6,
}

/// <summary>
/// The encoding of writes. Each is length-prefixed, so that those of many members can be concatenated. A command is a header followed by
/// writes.
/// </summary>
internal static class Write
{
    private const byte Version = 1;

    // The same, with hard quotas enforced. It has its own number, so that a replay gives the same result as the first application.
    private const byte EnforcingVersion = 2;

    /// <summary>Bytes before the first write of a command: the format's number, and the leader's time.</summary>
    public const int HeadSizeBytes = 1 + 8;

    public static void WriteHead(Span<byte> head, long timeMs, bool enforcesQuotas = false)
    {
        head[0] = enforcesQuotas ? EnforcingVersion : Version;
        BinaryPrimitives.WriteInt64BigEndian(head[1..], timeMs);
    }

    /// <summary>The time of a command; null if it is of a format that this build does not read.</summary>
    public static long? ReadHead(ReadOnlySpan<byte> command) =>
        command.Length >= HeadSizeBytes && command[0] is (Version or EnforcingVersion)
            ? BinaryPrimitives.ReadInt64BigEndian(command[1..])
            : null;

    /// <summary>Whether hard quotas refuse writes of a command whose head was read.</summary>
    public static bool EnforcesQuotas(ReadOnlySpan<byte> command) => command[0] == EnforcingVersion;

    /// <summary>How many writes there are.</summary>
    public static int CountIn(ReadOnlyMemory<byte> writes)
    {
        int count = 0;
        while (TryTake(ref writes, out _))
        {
            count++;
        }
        return count;
    }

    public static byte[] Open(long sessionId, ReadOnlyMemory<byte> password, SessionClaim claim) =>
        Make(WriteKind.Open, sessionId, password, claim);

    public static byte[] Attach(long sessionId, ReadOnlyMemory<byte> password, SessionClaim claim) =>
        Make(WriteKind.Attach, sessionId, password, claim);

    private const int RequestHeadBytes = 4 + 4 + 8 + 4 + 8 + 4;

    /// <summary>The body of a client's request, as <see cref="Request"/> was given it.</summary>
    public static ReadOnlyMemory<byte> BodyOf(byte[] request) => request.AsMemory(RequestHeadBytes);

    /// <param name="epoch">The session's epoch at the time of the request.</param>
    /// <param name="number">Its sequence number among the requests of that epoch, from 1.</param>
    /// <param name="op">The operation.</param>
    /// <param name="body">The request without its header.</param>
    public static byte[] Request(long sessionId, int epoch, long number, OpCode op, ReadOnlySpan<byte> body)
    {
        byte[] bytes = GC.AllocateUninitializedArray<byte>(RequestHeadBytes + body.Length);
        BinaryPrimitives.WriteInt32BigEndian(bytes, bytes.Length - 4);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(4), (int)WriteKind.Request);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(8), sessionId);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(16), epoch);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(20), number);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(28), (int)op);
        body.CopyTo(bytes.AsSpan(RequestHeadBytes));
        return bytes;
    }

    public static byte[] Expire(long sessionId, int epoch) => JuteFrame.Make(output =>
    {
        var writer = new JuteWriter(output);
        writer.WriteInt((int)WriteKind.Expire);
        writer.WriteLong(sessionId);
        writer.WriteInt(epoch);
    });

    public static byte[] Own<T>(OpCode op, T body) where T : IJuteRecord<T> => JuteFrame.Make(output =>
    {
        var writer = new JuteWriter(output);
        writer.WriteInt((int)WriteKind.Own);
        writer.WriteInt((int)op);
        body.Write(ref writer);
    });

    public static byte[] Passed(string path) => JuteFrame.Make(output =>
    {
        var writer = new JuteWriter(output);
        writer.WriteInt((int)WriteKind.Passed);
        new PathRequest(path).Write(ref writer);
    });

    /// <summary>Splits off the next write.</summary>
    /// <returns>False at the end, or if the next write is incomplete.</returns>
    public static bool TryTake(ref ReadOnlyMemory<byte> rest, out ReadOnlyMemory<byte> write)
    {
        write = default;
        if (rest.Length < 4)
        {
            return false;
        }
        int length = BinaryPrimitives.ReadInt32BigEndian(rest.Span);
        if (length < 0 || length > rest.Length - 4)
        {
            return false;
        }
        write = rest.Slice(4, length);
        rest = rest[(4 + length)..];
        return true;
    }

    private static byte[] Make(WriteKind kind, long sessionId, ReadOnlyMemory<byte> password, SessionClaim claim) =>
        JuteFrame.Make(output =>
        {
            var writer = new JuteWriter(output);
            writer.WriteInt((int)kind);
            writer.WriteLong(sessionId);
            writer.WriteBuffer(password);
            writer.WriteLong(claim.Token);
            writer.WriteInt(claim.TimeoutMs);
            writer.WriteRecords(claim.Identities);
        });
}
