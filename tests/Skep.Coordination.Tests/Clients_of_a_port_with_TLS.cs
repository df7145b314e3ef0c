using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Coordination.Replication;
using Skep.Coordination.Serving;
using Skep.Coordination.Sockets;

namespace Skep.Coordination.Tests;

/// <summary>What the log says of clients that do not get as far as a session.</summary>
public sealed class Clients_of_a_port_with_TLS : IAsyncDisposable
{
    private readonly FakeGroup _group = new() { GroupStatus = new GroupStatus(1, 1, Leads: true, 1) };
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(20));
    private readonly X509Certificate2 _certificate = SelfSigned();
    private readonly Listener _listener;

    public Clients_of_a_port_with_TLS()
    {
        var options = new CoordinationOptions
        {
            MemberId = 1,
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            Tls = _ => new SslServerAuthenticationOptions { ServerCertificate = _certificate },
        };
        _listener = new Listener(options, _group.Member, NullLogger.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _listener.DisposeAsync();
        _timeout.Dispose();
        _certificate.Dispose();
    }

    [Theory]
    [InlineData("0000002c00000000")]
    [InlineData("72756f6b")]
    [InlineData("474554202f20485454502f312e31")]
    public async Task Plain_text_is_called_plain_text(string bytes)
    {
        using TcpClient client = await ConnectAsync();
        await client.GetStream().WriteAsync(Convert.FromHexString(bytes), _timeout.Token);
        await _group.Log.NextAsync();
        Assert.Matches(
            @"^Warning: The coordination client at 127\.0\.0\.1:\d+ was rejected: it uses plaintext, but this port requires TLS; "
                + "enable TLS in the client ",
            Assert.Single(_group.Log.FullLines));
    }

    [Fact]
    public async Task A_handshake_that_fails_is_told_and_who_only_looks_whether_somebody_listens_is_not()
    {
        using (TcpClient probe = await ConnectAsync())
        {
            probe.Client.Shutdown(SocketShutdown.Send);
            Assert.Equal(0, await probe.Client.ReceiveAsync(new byte[1], _timeout.Token));
        }
        using TcpClient client = await ConnectAsync();
        await client.GetStream().WriteAsync((byte[])[0x16, 3, 1, 0, 5, .. "hello"u8], _timeout.Token);
        await _group.Log.NextAsync();
        Assert.Matches(
            @"was rejected: its TLS handshake failed \(.+\); use TLS 1\.2 or 1\.3$", Assert.Single(_group.Log.FullLines));
    }

    private async Task<TcpClient> ConnectAsync()
    {
        var client = new TcpClient();
        await client.ConnectAsync(_listener.Endpoint, _timeout.Token);
        return client;
    }

    private static X509Certificate2 SelfSigned()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=hive", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }
}
