using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Skep.WebConsole.Web;

/// <summary>
/// Limits the connections without a session. A new one closes the oldest, so that half-open connections neither exhaust memory nor lock
/// users out.
/// </summary>
internal sealed class AnonymousConnections
{
    public const int Max = 512;

    private readonly Lock _gate = new();
    private readonly LinkedList<ConnectionContext> _oldestFirst = [];

    /// <summary>Serves a connection.</summary>
    public async Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var place = new LinkedListNode<ConnectionContext>(connection);
        connection.Features.Set(place);
        Add(place)?.Abort();
        try
        {
            await next(connection);
        }
        finally
        {
            Remove(place);
        }
    }

    /// <summary>Notes that a request's connection has shown a session.</summary>
    public void Trust(HttpContext http) => Remove(http.Features.Get<LinkedListNode<ConnectionContext>>());

    private ConnectionContext? Add(LinkedListNode<ConnectionContext> place)
    {
        lock (_gate)
        {
            _oldestFirst.AddLast(place);
            if (_oldestFirst.Count <= Max)
            {
                return null;
            }
            ConnectionContext oldest = _oldestFirst.First!.Value;
            _oldestFirst.RemoveFirst();
            return oldest;
        }
    }

    private void Remove(LinkedListNode<ConnectionContext>? place)
    {
        lock (_gate)
        {
            place?.List?.Remove(place);
        }
    }
}
