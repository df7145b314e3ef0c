using System.Net.Sockets;
using Skep.Node.Listeners;

namespace Skep.Node.Tests.Listeners;

public sealed class ControlSocketFileTests : IDisposable
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-socket-").FullName;

    private string Socket => Path.Combine(_directory, "s");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_socket_is_restricted_to_its_owner_before_it_accepts_connections()
    {
        using Socket bound = ControlSocketFile.BindOwnerOnly(new UnixDomainSocketEndPoint(Socket));
        using var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

        Assert.Equal((UnixFileMode)0, File.GetUnixFileMode(Socket) & ~Owner);
        Assert.Throws<SocketException>(() => client.Connect(new UnixDomainSocketEndPoint(Socket)));
    }

    [Theory]
    [InlineData(UnixFileMode.GroupWrite)]
    [InlineData(UnixFileMode.OtherWrite)]
    public void A_folder_that_others_may_write_to_is_refused(UnixFileMode others)
    {
        File.SetUnixFileMode(_directory, Owner | others);
        Assert.Contains(
            "chmod go-w", Assert.Throws<NodeStartException>(() => ControlSocketFile.Prepare(Socket)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_a_link_what_it_leads_to_counts()
    {
        string target = Directory.CreateDirectory(Path.Combine(_directory, "run")).FullName;
        string link = Directory.CreateSymbolicLink(Path.Combine(_directory, "var-run"), target).FullName;
        ControlSocketFile.Prepare(Path.Combine(link, "s"));
        File.SetUnixFileMode(target, Owner | UnixFileMode.OtherWrite);
        Assert.Contains(
            "chmod go-w",
            Assert.Throws<NodeStartException>(() => ControlSocketFile.Prepare(Path.Combine(link, "s"))).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_shared_folder_where_nobody_may_touch_what_is_anothers_is_taken()
    {
        File.SetUnixFileMode(_directory, Owner | UnixFileMode.OtherWrite | UnixFileMode.StickyBit);
        ControlSocketFile.Prepare(Socket);
    }
}
