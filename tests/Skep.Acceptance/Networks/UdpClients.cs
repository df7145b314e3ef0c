using System.Net;
using System.Net.Sockets;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>UDP clients on several paths. Each keeps its source port, and sends its own index.</summary>
internal sealed class UdpClients(params (NetworkStack From, IPAddress Address, int Port)[] paths) : IDisposable
{
    private readonly Socket[] _sockets = [.. paths.Select(static p => p.From.Open(p.Address, SocketType.Dgram))];

    /// <summary>Sends until the server has a request of every client, and returns their source addresses as it saw them.</summary>
    public async Task<EndPoint[]> UntilAllReachAsync(Socket server)
    {
        var sources = new EndPoint[paths.Length];
        await Wait.Until("every client's request arrives", () =>
        {
            for (int i = 0; i < paths.Length; i++)
            {
                _sockets[i].SendTo([(byte)i], new IPEndPoint(paths[i].Address, paths[i].Port));
            }
            while (server.Available > 0)
            {
                (EndPoint source, byte[] request) = (new IPEndPoint(IPAddress.Any, 0), new byte[1]);
                server.ReceiveFrom(request, ref source);
                sources[request[0]] = source;
            }
            return Array.TrueForAll(sources, static source => source is not null);
        });
        return sources;
    }

    /// <summary>Responds once to each client, and asserts that the response comes from the address that the client sent to.</summary>
    public async Task ReceiveAsync(Socket server, EndPoint[] sources)
    {
        Array.ForEach(sources, source => server.SendTo([0], source));
        foreach ((int i, (_, IPAddress address, int port)) in paths.Index())
        {
            await Wait.Until($"client {i} receives the response", () => _sockets[i].Available > 0);
            EndPoint from = new IPEndPoint(IPAddress.Any, 0);
            _sockets[i].ReceiveFrom(new byte[1], ref from);
            Assert.Equal(new IPEndPoint(address, port), from);
        }
    }

    public void Dispose() => Array.ForEach(_sockets, static socket => socket.Dispose());
}
