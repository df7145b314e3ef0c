using Kind = Skep.V1.BindSource.Types.Kind;

namespace Skep.Storage.Tests;

public sealed class HostDirectoryTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-host-directory-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("disk", "link", false)]
    [InlineData("disk", "link/absent", false)]
    [InlineData("disk/file", "link", false)]
    [InlineData("absent", "link", true)]
    [InlineData("absent", "link/inner", true)]
    public void A_link_is_broken_if_its_target_is_missing(string target, string bound, bool isBroken)
    {
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(_directory, "disk")).FullName, "file"), "");
        File.CreateSymbolicLink(Path.Combine(_directory, "link"), target);

        Assert.Equal(isBroken, HostDirectory.HasBrokenLink(Path.Combine(_directory, bound)));
    }

    [Fact]
    public void A_broken_link_is_like_a_missing_directory()
    {
        string link = Path.Combine(_directory, "link");
        Kind withoutLink = HostDirectory.Inspect(link).Kind;

        File.CreateSymbolicLink(link, "absent");

        Assert.Equal(withoutLink, HostDirectory.Inspect(link).Kind);
    }

    [Fact]
    public void A_directory_keeps_its_identity_under_another_name()
    {
        (string data, string link, string renamed) = (PathOf("data"), PathOf("link"), PathOf("renamed"));
        Directory.CreateDirectory(data);
        File.CreateSymbolicLink(link, data);
        (ulong, ulong)? identity = HostDirectory.IdentityOf(link);

        Directory.Move(data, renamed);

        Assert.NotNull(identity);
        Assert.Equal(identity, HostDirectory.IdentityOf(renamed));
        Assert.Null(HostDirectory.IdentityOf(link));
        Directory.CreateDirectory(data);
        Assert.NotEqual(identity, HostDirectory.IdentityOf(link));

        string PathOf(string name) => Path.Combine(_directory, name);
    }
}
