using Google.Protobuf;
using Skep.Storage.Trees;
using Skep.V1;

namespace Skep.Storage.Tests;

/// <summary>The source volume stands for all that is outside the target.</summary>
public sealed class A_forged_backup : Scratch
{
    private readonly string _outside;

    public A_forged_backup()
    {
        Shell(Source.Data, "echo precious > file");
        _outside = Describe(Source.Data);
    }

    [Theory]
    [InlineData("..")]
    [InlineData(".")]
    [InlineData("")]
    [InlineData("../../source/_data/file")]
    [InlineData("link/file")]
    [InlineData("..\0")]
    public void Cannot_name_an_entry_outside_the_volume(string name) =>
        AssertRefused("outside the volume", Link(Source.Data), Entry(name, InodeType.Directory), TreeFormat.End);

    [Theory]
    [InlineData("../../source/_data/file")]
    [InlineData("link/file")]
    [InlineData("/file")]
    public void Cannot_make_a_hard_link_to_a_file_outside(string path) =>
        AssertRefused("outside the volume", Link(Source.Data), new() { Entry = new() { Name = Bytes("hard"), HardLink = Bytes(path) } });

    [Fact]
    public void Cannot_write_through_a_symbolic_link()
    {
        FileTreeRecord patch = Entry("link", InodeType.File);
        patch.Entry.IsPatch = true;
        AssertRefused("is missing", Link(Source.Data + "/file"), patch, TreeFormat.End);

        Receive(Link(Source.Data), Entry("link", InodeType.Directory), Entry("file", InodeType.File), TreeFormat.End, TreeFormat.End);

        Assert.Equal(_outside, Describe(Source.Data));
    }

    [Fact]
    public void Cannot_write_beyond_the_size_of_a_file() => AssertRefused(
        "outside its file", Entry("file", InodeType.File), new() { Extent = new() { Offset = long.MaxValue, Length = 1, IsHole = true } });

    [Fact]
    public void Is_refused_wherever_it_is_truncated()
    {
        using var whole = new MemoryStream();
        new TreeSender(Source.Data, 0, TimeProvider.System).Send(whole, default);

        Assert.All(Enumerable.Range(0, (int)whole.Length), length => Assert.Equal(
            "the volume's data is corrupt: it is truncated",
            Assert.Throws<InvalidDataException>(() => Receive(new MemoryStream(whole.GetBuffer(), 0, length))).Message));
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static FileTreeRecord Entry(string name, InodeType type) =>
        new() { Entry = new() { Name = Bytes(name), Mode = (uint)type | 0x1FF, User = 66 } };

    private static FileTreeRecord Link(string target) =>
        new() { Entry = new(Entry("link", InodeType.SymbolicLink).Entry) { SymbolicLink = Bytes(target) } };

    private void AssertRefused(string reason, params FileTreeRecord[] records)
    {
        Assert.Contains(reason, Assert.Throws<InvalidDataException>(() => Receive(records)).Message, StringComparison.Ordinal);
        Assert.Equal(_outside, Describe(Source.Data));
    }

    private void Receive(params FileTreeRecord[] records)
    {
        using var tree = new MemoryStream();
        tree.WriteByte(TreeFormat.Version);
        foreach (FileTreeRecord record in records.Prepend(Entry("", InodeType.Directory)).Append(TreeFormat.End))
        {
            TreeFormat.Write(tree, record);
        }
        tree.Position = 0;
        Receive(tree);
    }

    private void Receive(Stream tree) => TreeReceiver.Receive(Target.Data, tree, default);
}
