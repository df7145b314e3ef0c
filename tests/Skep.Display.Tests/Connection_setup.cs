using System.Text;

namespace Skep.Display.Tests;

/// <summary>The first messages of a connection, displays' names and files of cookies.</summary>
public sealed class Connection_setup
{
    private static readonly byte[] Cookie = [.. Enumerable.Range(1, 16).Select(static i => (byte)i)];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Keeps_what_a_program_says(bool isBigEndian)
    {
        byte[] message = new ClientHello(isBigEndian, ClientHello.CookieName, Cookie).ToBytes();

        Assert.Equal(message.Length, ClientHello.LengthOf(message.AsSpan(0, ClientHello.HeaderBytes)));
        var hello = ClientHello.Parse(message);
        Assert.Equal(isBigEndian, hello.IsBigEndian);
        Assert.True(hello.Shows(Cookie));
        Assert.False(hello.Shows(new byte[16]));
        Assert.False((hello with { AuthName = "" }).Shows(Cookie));
    }

    [Fact]
    public void Refuses_what_is_not_X11() =>
        Assert.Contains("is not an X11 client", Assert.Throws<DisplayException>(() => ClientHello.LengthOf("GET / HTTP/1"u8)).Message);

    [Fact]
    public void Carries_the_reason_of_a_refusal()
    {
        byte[] refusal = new ClientHello(true, "", default).Refusal("somebody else looks");

        Assert.Equal(refusal.Length, ServerHello.LengthOf(refusal, isBigEndian: true));
        Assert.Equal("somebody else looks", ServerHello.Parse(refusal, isBigEndian: true).Refusal);
    }

    [Theory]
    [InlineData(":0", "/tmp/.X11-unix/X0", null, 0)]
    [InlineData("unix:2.0", "/tmp/.X11-unix/X2", null, 2)]
    [InlineData("localhost:10.0", null, "localhost", 10)]
    [InlineData("[::1]:1", null, "::1", 1)]
    [InlineData("/private/tmp/com.apple.launchd.x/org.xquartz:0", "/private/tmp/com.apple.launchd.x/org.xquartz:0", null, 0)]
    public void Finds_the_server_that_DISPLAY_names(string display, string? path, string? host, int number) =>
        Assert.Equal(new DisplayAddress(path, host, number), DisplayAddress.Parse(display));

    [Theory]
    [InlineData("0")]
    [InlineData(":")]
    [InlineData(":x")]
    [InlineData("host:0.0.0")]
    public void Says_what_DISPLAY_should_be(string display) =>
        Assert.Contains("expected for instance :0", Assert.Throws<DisplayException>(() => DisplayAddress.Parse(display)).Message);

    [Fact]
    public void Finds_the_cookie_of_this_host_before_others()
    {
        byte[] other = new byte[16];
        byte[] file = [.. Entry(256, "elsewhere", "0", other), .. Entry(256, "here", "0", Cookie), .. Entry(256, "here", "1", other)];

        Assert.Equal(Cookie, AuthorityFile.CookieFor(file, "here", 0));
        Assert.Equal(other, AuthorityFile.CookieFor(file, "renamed", 0));
        Assert.Null(AuthorityFile.CookieFor(file, "here", 7));
        Assert.Null(AuthorityFile.CookieFor(file.AsSpan(0, 20), "elsewhere", 0));
    }

    [Fact]
    public void Reads_the_file_that_it_writes_for_a_task() =>
        Assert.Equal(Cookie, AuthorityFile.CookieFor(AuthorityFile.ForAnyDisplay(Cookie), "any", 123));

    private static byte[] Entry(ushort family, string host, string number, byte[] cookie)
    {
        static byte[] Counted(byte[] text) => [(byte)(text.Length >> 8), (byte)text.Length, .. text];
        return
        [
            (byte)(family >> 8), (byte)family, .. Counted(Encoding.ASCII.GetBytes(host)), .. Counted(Encoding.ASCII.GetBytes(number)),
            .. Counted(Encoding.ASCII.GetBytes(ClientHello.CookieName)), .. Counted(cookie),
        ];
    }
}
