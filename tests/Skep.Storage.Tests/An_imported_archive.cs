using Skep.Storage.Trees;

namespace Skep.Storage.Tests;

public sealed class An_imported_archive : Scratch
{
    private string Archive => Path.Combine(Root, "archive.tar");

    [Fact]
    public void Gives_the_tree_that_tar_has_read()
    {
        Shell(Source.Data, $"""
            {Everything}
            rm caf*; setfacl -bR .; mkdir {new string('d', 200)}; touch -d 2001-02-03 zero
            find . -exec touch -hd 2020-01-02 {"{}"} +; tar --xattrs --numeric-owner -cf {Archive} .
            """);

        Import();

        Assert.Equal(Describe(Source.Data), Describe(Target.Data));
    }

    [Fact]
    public void May_list_files_in_any_order_without_their_directories_and_the_last_entry_of_a_name_counts()
    {
        Shell(Source.Data, $"""
            mkdir -p top/a top/b; echo 1 > top/a/x; echo 2 > top/b/y; echo 3 > top/a/z; tar cf {Archive} top/a/x top/b/y top/a/z
            echo 4 > top/a/x; tar rf {Archive} top/a/x
            """);

        Import(stripComponents: 1);

        Assert.Equal("4\n3\n2\n", Shell(Target.Data, "cat a/x a/z b/y"));
    }

    [Theory]
    [InlineData("echo > file; tar cPf ARCHIVE --transform 's,^,../,' file", "points outside the volume")]
    [InlineData("ln -s /etc link; echo > file; tar cf ARCHIVE link --transform 's,^file,link/passwd,' file", "leads through a link")]
    [InlineData("echo > a; ln a b; tar cf ARCHIVE a b; tar f ARCHIVE --delete a", "hard link to a file that is not in the archive")]
    [InlineData("echo > \"$(printf 'caf\\351')\"; tar cf ARCHIVE .", "not UTF-8")]
    [InlineData("truncate -s 1M holes; tar cSf ARCHIVE .", "sparse")]
    [InlineData("truncate -s 1M holes; tar cSf ARCHIVE --format posix .", "sparse")]
    [InlineData("head -c 5000 /dev/urandom > file; tar c file | head -c 3000 > ARCHIVE", "tar archive")]
    [InlineData("echo > a; echo > b; tar c a b | head -c 1024 > ARCHIVE", "truncated")]
    [InlineData("echo > a; echo > b; tar cf ARCHIVE a b; dd if=/dev/zero of=ARCHIVE bs=512 seek=2 count=1 conv=notrunc", "corrupt")]
    [InlineData(": > ARCHIVE", "not a tar archive")]
    public void Is_refused_if_it_cannot_be_imported_exactly(string script, string reason)
    {
        Shell(Source.Data, script.Replace("ARCHIVE", Archive, StringComparison.Ordinal));

        Assert.Contains(reason, Assert.Throws<InvalidDataException>(() => Import()).Message, StringComparison.Ordinal);
    }

    private void Import(int stripComponents = 0)
    {
        using FileStream archive = File.OpenRead(Archive);
        using var pass = new MemoryStream();
        TarTree.Index(archive, stripComponents, default).Send(pass, default);
        pass.Position = 0;
        TreeReceiver.Receive(Target.Data, pass, default);
    }
}
