using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Skep.Router.Requests;

/// <summary>What the requests of one connection share. It is a feature of the connection.</summary>
internal sealed class ClientConnection
{
    private readonly ConnectionContext _connection;
    private int _requests;

    public ClientConnection(ConnectionContext connection, bool isTls, IReadOnlyList<IPNetwork> trustedProxies)
    {
        _connection = connection;
        IPAddress address = ((IPEndPoint)connection.RemoteEndPoint!).Address;
        address = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        Address = address.ToString().Split('%')[0];
        IsTls = isTls;
        IsTrusted = trustedProxies.Any(network => network.Contains(address));
    }

    public string Address { get; }

    public bool IsTls { get; }

    public bool IsTrusted { get; }

    public bool IsIdle => Volatile.Read(ref _requests) == 0;

    /// <summary>Set by each request, and cleared by the search for an idle connection to close.</summary>
    public bool WasUsed { get; set; }

    public void BeginRequest()
    {
        Interlocked.Increment(ref _requests);
        WasUsed = true;
    }

    public void EndRequest() => Interlocked.Decrement(ref _requests);

    public void Close() => _connection.Abort();
}
