using Microsoft.Extensions.Time.Testing;
using Skep.Networking.Dns;

namespace Skep.Networking.Tests.Dns;

public sealed class HostResolversTests
{
    [Theory]
    [InlineData("# stub\nnameserver 127.0.0.53\noptions edns0 trust-ad\nsearch .", "127.0.0.53:53")]
    [InlineData("nameserver\t::1 # local\r\n;nameserver 192.0.2.9\nnameserver fe80::1%1", "[::1]:53 [fe80::1%1]:53")]
    [InlineData("nameserver\nnameserver bad\nnameserver 192.0.2.1\nnameserver 192.0.2.1", "192.0.2.1:53")]
    [InlineData("nameserver ::1\nnameserver ::2\nnameserver ::3\nnameserver ::4", "[::1]:53 [::2]:53 [::3]:53")]
    [InlineData("", "127.0.0.1:53")]
    public void Parses_the_first_three_name_servers(string text, string servers) =>
        Assert.Equal(servers, string.Join(' ', HostResolvers.Parse(text.Split('\n')).AsEnumerable()));

    [Fact]
    public void Follows_the_file_and_keeps_the_servers_while_it_is_missing()
    {
        string path = Path.GetTempFileName();
        var time = new FakeTimeProvider();
        var log = new KeptLog();
        var resolvers = new HostResolvers(path, time, new(log, time));
        string After(int milliseconds)
        {
            time.Advance(TimeSpan.FromMilliseconds(milliseconds));
            return resolvers.Current().Single().Address.ToString();
        }

        File.WriteAllText(path, "nameserver 192.0.2.1");
        Assert.Equal("192.0.2.1", After(0));
        File.WriteAllText(path, "nameserver 192.0.2.2");
        Assert.Equal(("192.0.2.1", "192.0.2.2"), (After(999), After(1)));

        File.Delete(path);
        Assert.Equal(("192.0.2.2", "192.0.2.2"), (After(1000), After(1000)));
        Assert.Contains($"cannot read {path}", Assert.Single(log.Lines));
        After(60_000);
        Assert.Equal(2, log.Lines.Count);
    }
}
