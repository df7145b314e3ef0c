using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.V1;

namespace Skep.Networking.Dns;

/// <summary>
/// The DNS server of a node's containers. It resolves the names on the networks of the task that sends a query, and forwards other
/// names to the host's resolvers. Thread-safe.
/// </summary>
public sealed class DnsService : IAsyncDisposable
{
    // Most forwarded queries have their response by then.
    private static readonly TimeSpan ForwardingTime = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _time;
    private readonly DnsLog _log;
    private readonly QueryHandler _handler;
    private readonly NameIndex _index = new(Random.Shared);
    private readonly DnsClients _clients = new();
    private readonly DnsCounters _counters = new();
    private readonly CancellationTokenSource _stop = new(), _draining = new();
    private readonly Lock _lock = new();
    private DnsSockets? _sockets;
    private Task _running = Task.CompletedTask;
    private bool _disposed;

    public DnsService(TimeProvider time, ILogger logger)
        : this(time, logger, resolvers: null)
    {
    }

    internal DnsService(TimeProvider time, ILogger logger, Func<IReadOnlyList<IPEndPoint>>? resolvers)
    {
        _time = time;
        _log = new(logger, time);
        resolvers ??= new HostResolvers(HostResolvers.DefaultPath, time, _log).Current;
        _handler = new(_index, new Forwarder(resolvers, _counters, time, _log), _counters, _log);
    }

    public DnsStatistics Statistics => _counters.Read();

    internal IPEndPoint? LocalEndPoint => (IPEndPoint?)_sockets?.Tcp.LocalEndPoint;

    internal bool IsCongested => DnsSockets.QueueOf(_sockets!.Udp).IsCongested;

    /// <summary>Starts to serve the sockets, and takes ownership of them.</summary>
    public void Start(DnsSockets sockets)
    {
        _sockets = sockets;
        var isolation = new FloodIsolation(sockets.Isolate, _time);
        var tcp = new TcpServer(sockets.Tcp, _clients, _handler, _counters, _time, _log);
        (CancellationToken draining, CancellationToken ct) = (_draining.Token, _stop.Token);
        Task Serve(Socket udp) => new UdpServer(udp, _clients, isolation, _handler, _counters, _log).RunAsync(draining, ct);

        // The previous process may have isolated a source.
        sockets.Isolate([]);
        _running = Task.WhenAll(Serve(sockets.Udp), Serve(sockets.IsolatedUdp), tcp.RunAsync(draining, ct));
    }

    /// <summary>Leaves new queries to the other process that has the sockets, and finishes those that it has received.</summary>
    public async Task DrainAsync(CancellationToken ct)
    {
        await _draining.CancelAsync();
        await _running.WaitAsync(ct);
        await Task.Delay(_sockets is null ? TimeSpan.Zero : ForwardingTime, _time, ct);
    }

    /// <summary>Adds an entry, or replaces the one with its key. Entries can come in any order; kinds without names are ignored.</summary>
    public void Put(EndpointEntry entry) => _index.Put(entry);

    public void Remove(EndpointEntry entry) => _index.Remove(entry);

    /// <summary>Accepts queries from the addresses of a local task on its overlay networks. Idempotent.</summary>
    public void PutClient(SwarmTask task) => _clients.Put(task);

    public void RemoveClient(string taskId) => _clients.Remove(taskId);

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            if (_disposed)
            {
                return;
            }

            _disposed = true;
        }

        await _stop.CancelAsync();

        // Closing a socket interrupts the thread that reads it, but also ruins it for the other process.
        await (_draining.IsCancellationRequested ? _running : _draining.CancelAsync());
        _sockets?.Udp.Dispose();
        _sockets?.IsolatedUdp.Dispose();
        await _running;
        _stop.Dispose();
        _draining.Dispose();
    }
}
