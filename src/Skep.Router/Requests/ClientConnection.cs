using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Skep.Router.Requests;

/// <summary>What the requests of one connection share. It is a feature of the connection.</summary>
internal sealed class ClientConnection
{
    private readonly ConnectionContext _connection;
    private int _requests, _isClosing;

    public ClientConnection(ConnectionContext connection, bool isTls, Networks trustedProxies)
    {
        (_connection, IsTls, TrustedProxies) = (connection, isTls, trustedProxies);
        ComeFrom(((IPEndPoint)connection.RemoteEndPoint!).Address);
    }

    public IPAddress Ip { get; private set; }

    public string Address { get; private set; }

    public bool IsTls { get; }

    public Networks TrustedProxies { get; }

    public bool IsTrusted { get; private set; }

    public bool IsIdle => Volatile.Read(ref _requests) == 0;

    /// <summary>Set by each request, and cleared by the search for an idle connection to close.</summary>
    public bool WasUsed { get; set; }

    /// <summary>Sets the client, which a trusted proxy may name before the first request.</summary>
    [MemberNotNull(nameof(Ip), nameof(Address))]
    public void ComeFrom(IPAddress address)
    {
        Ip = Networks.Plain(address);
        (Address, IsTrusted) = (Ip.ToString(), TrustedProxies.Contain(Ip));
    }

    public void BeginRequest()
    {
        Interlocked.Increment(ref _requests);
        WasUsed = true;
    }

    /// <summary>Notes that the client is being told to leave. Returns true only for the first call.</summary>
    public bool BeginClosing() => Interlocked.Exchange(ref _isClosing, 1) == 0;

    public void EndRequest() => Interlocked.Decrement(ref _requests);

    public void Close() => _connection.Abort();
}
