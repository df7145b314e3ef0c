using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Skep.Raft.Transport;

/// <summary>
/// The message with which members exchange addresses: version, type, a count, and for each member its id, the length of its address and the
/// address. It is not a Raft message type, so earlier builds ignore it.
/// </summary>
internal static class AddressMessage
{
    // The message belongs to no group.
    private const ulong Group = 0;

    /// <summary>A message names no more members than this: a group has seven voters, and some members that come or go.</summary>
    public const int MaxMembers = 32;

    private const byte Version = 1;
    private const byte Type = 0xC8;

    public static bool IsOne(ReadOnlySpan<byte> payload) => payload is [Version, Type, ..];

    /// <summary>The whole frame; members beyond <see cref="MaxMembers"/> are left out.</summary>
    public static byte[] Frame(IReadOnlyList<RaftMember> members)
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write(new byte[Frames.HeadSizeBytes]);
        int count = Math.Min(members.Count, MaxMembers);
        output.Write([Version, Type, (byte)count]);
        Span<byte> head = stackalloc byte[9];
        foreach (RaftMember? member in members.Take(count))
        {
            byte[] address = Encoding.UTF8.GetBytes(member.Address);
            BinaryPrimitives.WriteUInt64LittleEndian(head, member.Id);
            head[8] = checked((byte)address.Length);
            output.Write(head);
            output.Write(address);
        }

        byte[] frame = output.WrittenSpan.ToArray();
        Frames.WriteHead(frame, Group, frame.Length - Frames.HeadSizeBytes);
        return frame;
    }

    /// <exception cref="InvalidDataException">It is truncated, too long, or contains an invalid address.</exception>
    public static List<RaftMember> Read(ReadOnlySpan<byte> payload)
    {
        if (payload.Length < 3 || payload[2] > MaxMembers)
        {
            throw new InvalidDataException($"a peer's address message lists no members, or more than {MaxMembers}");
        }

        var members = new List<RaftMember>(payload[2]);
        ReadOnlySpan<byte> rest = payload[3..];
        for (int i = 0; i < payload[2]; i++)
        {
            if (rest.Length < 9 || rest.Length < 9 + rest[8])
            {
                throw new InvalidDataException("a peer's address message is truncated");
            }

            members.Add(new RaftMember(BinaryPrimitives.ReadUInt64LittleEndian(rest), StreamKind.ReadAddress(rest.Slice(9, rest[8]))));
            rest = rest[(9 + rest[8])..];
        }

        return members;
    }
}
