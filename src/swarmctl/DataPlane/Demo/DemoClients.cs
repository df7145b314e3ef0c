using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Swarmctl.DataPlane.Demo;

/// <summary>Clients with separate addresses; each sends twice as many requests as the one before it.</summary>
/// <param name="place">The namespace of the clients.</param>
/// <param name="service">The address of the service that they connect to.</param>
internal sealed class DemoClients(string place, IReadOnlyList<IPAddress> addresses, IPEndPoint service)
{
    public const int TimeoutMs = 2_000;
    private const int RoundMs = 10;
    private readonly ConcurrentDictionary<string, int> _byBackend = [];
    private int _served, _failed, _otherSource;
    private volatile bool _stopping;

    public int Served => _served;

    /// <summary>Connections that were refused, broke off or took too long.</summary>
    public int Failed => _failed;

    /// <summary>Responses in which the backend had not seen the client's own address.</summary>
    public int OtherSource => _otherSource;

    public IEnumerable<KeyValuePair<string, int>> ByBackend => _byBackend.OrderBy(static b => b.Key, StringComparer.Ordinal);

    public Thread Start() => Namespaces.Start(place, () =>
    {
        for (int round = 1; !_stopping; round++)
        {
            for (int client = 0; client < addresses.Count && !_stopping; client++)
            {
                if (round % (1 << (addresses.Count - 1 - client)) == 0)
                {
                    Request(addresses[client]);
                }
            }
            Thread.Sleep(RoundMs);
        }
    });

    public void Stop() => _stopping = true;

    private void Request(IPAddress own)
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
            {
                ReceiveTimeout = TimeoutMs,
                SendTimeout = TimeoutMs,
            };
            socket.Bind(new IPEndPoint(own, 0));
            socket.Connect(service);
            socket.Send("hello\n"u8);
            byte[] bytes = new byte[256];
            string[] words = Encoding.ASCII.GetString(bytes, 0, socket.Receive(bytes)).TrimEnd().Split(' ');
            if (words.Length != 2)
            {
                _failed++;
                return;
            }
            _served++;
            _byBackend.AddOrUpdate(words[0], 1, static (_, n) => n + 1);
            _otherSource += words[1] == own.ToString() ? 0 : 1;
        }
        catch (SocketException)
        {
            _failed++;
        }
    }
}
