using System.Security.Cryptography;
using Google.Protobuf;
using Skep.Api.Backups;
using Skep.V1;

namespace Skep.Api.Tests;

public sealed class BackupPiecesTests
{
    private static readonly BackupContent Rest = new() { Streams = new() { Index = 7 } };

    [Theory]
    [InlineData(0)]
    [InlineData(65_536)]
    [InlineData(300_001)]
    public void The_bytes_come_back_and_the_fields_after_them_are_left_unread(int sizeBytes)
    {
        byte[] tree = RandomNumberGenerator.GetBytes(sizeBytes);
        using var content = new MemoryStream(Content(tree));

        Assert.Equal(tree, BackupPieces.Read(content, ReadAll));
        Assert.Equal(Rest, BackupContent.Parser.ParseFrom(content));
    }

    [Fact]
    public void The_pieces_are_ordinary_fields_to_a_reader_that_does_not_know_them()
    {
        byte[] tree = RandomNumberGenerator.GetBytes(300_001);

        BackupContent all = BackupContent.Parser.ParseFrom(Content(tree));

        Assert.Equal(Rest.Streams, all.Streams);
        Assert.Equal(tree, all.Coordination.SelectMany(static piece => piece));
    }

    [Fact]
    public void Pieces_that_are_truncated_missing_or_left_over_are_refused()
    {
        byte[] content = Content(new byte[1_000]);

        Assert.Throws<BackupException>(() => BackupPieces.Read(new MemoryStream(content[..500]), ReadAll));
        Assert.Throws<BackupException>(() => BackupPieces.Read(new MemoryStream(Rest.ToByteArray()), ReadAll));
        Assert.Throws<BackupException>(() => BackupPieces.Read(new MemoryStream(content), static pieces => pieces.ReadByte()));
    }

    private static byte[] Content(byte[] tree)
    {
        using var content = new MemoryStream();
        BackupPieces.Write(content, pieces => pieces.Write(tree));
        Rest.WriteTo(content);
        return content.ToArray();
    }

    private static byte[] ReadAll(Stream pieces)
    {
        using var all = new MemoryStream();
        pieces.CopyTo(all);
        return all.ToArray();
    }
}
