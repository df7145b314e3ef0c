using Microsoft.AspNetCore.Connections;
using Skep.Router.Monitoring;
using Skep.Router.Requests;

namespace Skep.Router.Serving;

/// <summary>Limits the connections of clients. At the limit a new one replaces an idle one, so that idle ones lock nobody out.</summary>
internal sealed class ConnectionLimit(RouterOptions options, RouterMetrics metrics)
{
    private const int MaxCandidates = 1_024;

    private readonly Networks _trustedProxies = new([.. options.TrustedProxies]);
    private readonly Lock _gate = new();
    private readonly LinkedList<ClientConnection> _oldestFirst = [];

    public int Count => _oldestFirst.Count;

    public async Task RunAsync(ConnectionContext connection, bool isTls, ConnectionDelegate next)
    {
        var place = new LinkedListNode<ClientConnection>(new ClientConnection(connection, isTls, _trustedProxies));
        if (!TryAdd(place, out ClientConnection? evicted))
        {
            metrics.Refused(Refusal.ConnectionLimit);
            return;
        }
        metrics.AddConnections(1);
        try
        {
            if (evicted is not null)
            {
                metrics.Refused(Refusal.IdleEvicted);
                evicted.Close();
            }
            connection.Features.Set(place.Value);
            await next(connection);
        }
        finally
        {
            metrics.AddConnections(-1);
            lock (_gate)
            {
                place.List?.Remove(place);
            }
        }
    }

    private bool TryAdd(LinkedListNode<ClientConnection> place, out ClientConnection? evicted)
    {
        lock (_gate)
        {
            evicted = null;
            if (_oldestFirst.Count >= options.Limits.Connections && (evicted = TakeIdle()) is null)
            {
                return false;
            }
            _oldestFirst.AddLast(place);
            return true;
        }
    }

    // The clock algorithm: it approximates the least recently used connection, without a lock in each request.
    private ClientConnection? TakeIdle()
    {
        LinkedListNode<ClientConnection>? idle = null;
        for (int i = Math.Min(_oldestFirst.Count, MaxCandidates); i > 0; i--)
        {
            LinkedListNode<ClientConnection> candidate = _oldestFirst.First!;
            if (candidate.Value is { IsIdle: true, WasUsed: false })
            {
                idle = candidate;
                break;
            }
            idle ??= candidate.Value.IsIdle ? candidate : null;
            candidate.Value.WasUsed = false;
            _oldestFirst.Remove(candidate);
            _oldestFirst.AddLast(candidate);
        }
        idle?.List!.Remove(idle);
        return idle?.Value;
    }
}
