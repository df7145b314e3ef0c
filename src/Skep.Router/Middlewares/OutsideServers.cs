using System.Net;
using System.Net.Sockets;
using Skep.Router.Balancing;
using Skep.Router.Requests;

namespace Skep.Router.Middlewares;

/// <summary>Connections to authentication servers that are not services of the cluster.</summary>
internal sealed class OutsideServers(RouterOptions options) : IDisposable
{
    // The loopback, a cloud's metadata service, and what is not one machine.
    private static readonly Networks Special = Networks.Parse(
    [
        "0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "100.100.100.200/32", "224.0.0.0/3",
        "::/127", "fe80::/10", "fd00:ec2::/32", "ff00::/8",
    ]);

    private readonly Dictionary<(bool IsRestricted, bool VerifiesServer), HttpMessageInvoker> _pools = [];

    /// <param name="isRestricted">Whether to refuse what a container could not reach, because a service has chosen the address.</param>
    public HttpMessageInvoker Pool(bool isRestricted, bool verifiesServer)
    {
        if (!_pools.TryGetValue((isRestricted, verifiesServer), out HttpMessageInvoker? pool))
        {
            pool = new(TaskConnector.CreatePool((server, ct) => ConnectAsync(server, isRestricted, ct), verifiesServer));
            _pools.Add((isRestricted, verifiesServer), pool);
        }
        return pool;
    }

    public void Dispose() => _pools.Values.ToList().ForEach(static pool => pool.Dispose());

    // It connects to the very addresses that it has checked, because a name can resolve differently a moment later.
    private async ValueTask<Stream> ConnectAsync(DnsEndPoint server, bool isRestricted, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(RouterLimits.AuthTimeout);
        IPAddress[] resolved = IPAddress.TryParse(server.Host, out IPAddress? literal)
            ? [literal]
            : await Dns.GetHostAddressesAsync(server.Host, timeout.Token);
        IPAddress[] allowed =
            [.. resolved.Select(Networks.Plain).Where(a => !isRestricted || !(Special.Contain(a) || options.IsInternal(a)))];
        if (allowed.Length == 0)
        {
            throw new IOException("its address is local to the router's machine, which only an administrator's middleware may ask");
        }
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(allowed, server.Port, timeout.Token);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
