using System.Buffers.Binary;
using Skep.Raft.Transport;

namespace Skep.Raft.Tests.Transport;

/// <summary>What members tell each other of addresses.</summary>
public sealed class AddressMessageTests
{
    [Fact]
    public void What_was_written_is_read()
    {
        RaftMember[] members = [new(2, "10.0.0.2:4242"), new(ulong.MaxValue, "manager.example:4242")];
        Assert.Equal(members, AddressMessage.Read(Payload(members)));
    }

    [Fact]
    public void A_build_that_does_not_know_them_passes_them_over() => Assert.True(MessageCodec.IsOfLaterBuild(Payload([new(2, "two")])));

    [Fact]
    public void No_more_are_told_than_are_taken() =>
        Assert.Equal(
            AddressMessage.MaxMembers,
            AddressMessage.Read(Payload([.. Enumerable.Range(1, 200).Select(static i => new RaftMember((ulong)i, "a:1"))])).Count);

    [Fact]
    public void What_is_truncated_too_long_or_not_an_address_is_rejected()
    {
        byte[] payload = Payload([new(2, "two:1"), new(3, "three:1")]);
        for (int length = 0; length < payload.Length; length++)
        {
            Assert.Throws<InvalidDataException>(() => AddressMessage.Read(payload.AsSpan(0, length)));
        }

        Assert.Throws<InvalidDataException>(() => AddressMessage.Read([.. payload[..2], 255, .. payload[3..]]));
        Assert.Throws<InvalidDataException>(() => AddressMessage.Read(Payload([new(2, "two\n:1")])));
    }

    private static byte[] Payload(IReadOnlyList<RaftMember> members)
    {
        byte[] frame = AddressMessage.Frame(members);
        Assert.Equal(frame.Length - Frames.HeadSizeBytes, BinaryPrimitives.ReadInt32LittleEndian(frame));
        return frame[Frames.HeadSizeBytes..];
    }
}
