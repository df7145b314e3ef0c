using System.Diagnostics;
using Skep.Networking.Dns;
using static Skep.Networking.Tests.Dns.Entries;

namespace Skep.Networking.Tests.Dns;

/// <summary>BIND's client validates the server's messages.</summary>
[Needs("bind9-dnsutils")]
public sealed class The_dig_command : IAsyncDisposable
{
    private const string Dig = "/usr/bin/dig";

    private readonly DnsTestServer _server = new();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("WEB.", @"flags: qr aa rd ra;.*udp: 1232.*\nWEB\.\s+5\s+IN\s+A\s+127\.0\.7\.2\n")]
    [InlineData("+tcp +noedns web.net AAAA", @"ADDITIONAL: 0.*IN\s+AAAA\s+fd00:1::2\n")]
    [InlineData("+dnssec web MX", "status: NOERROR.*ANSWER: 0,.*flags: do;")]
    [InlineData("-x 127.0.7.2", @"IN\s+PTR\s+web\.net\.\n")]
    [InlineData("-x fd00:1::2", @"IN\s+PTR\s+web\.net\.\n")]
    [InlineData("-x 127.0.7.99", "status: NXDOMAIN")]
    [InlineData("+edns=1 +noednsnegotiation web", "status: BADVERS")]
    [InlineData("+header-only web", "status: FORMERR")]
    [InlineData("+opcode=status web", "status: NOTIMP")]
    public async Task Accepts_the_response(string arguments, string expected) =>
        Assert.Matches($"(?s){expected}", await DigAsync(arguments));

    [Fact]
    public async Task Retries_over_TCP_and_gets_thousands_of_tasks()
    {
        Replicas("net", "web", 4000).ToList().ForEach(_server.Service.Put);

        Assert.Matches("(?s)Truncated, retrying in TCP mode.*ANSWER: 4000,", await DigAsync("tasks.web"));
    }

    [Fact]
    public async Task Accepts_a_forwarded_response()
    {
        using var resolver = new FakeResolver();
        _server.Resolvers = [resolver.Address];

        Task responded = resolver.RespondAsync(ResponseCode.NoError, "192.0.2.1");

        Assert.Equal("192.0.2.1\n", await DigAsync("+short example.com"));
        await responded;
    }

    private async Task<string> DigAsync(string arguments)
    {
        string server = $"-r -b {DnsTestServer.ClientA} -p {_server.Service.LocalEndPoint!.Port} @127.0.0.1 +time=60 +tries=1";
        using Process dig = Process.Start(new ProcessStartInfo(Dig, $"{server} {arguments}") { RedirectStandardOutput = true })!;
        string output = await dig.StandardOutput.ReadToEndAsync();
        await dig.WaitForExitAsync();
        Assert.True(dig.ExitCode == 0, output);
        Assert.DoesNotMatch("(?i)warning|malformed|mismatch|extra bytes", output);
        return output;
    }
}
