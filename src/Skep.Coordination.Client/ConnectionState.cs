namespace Skep.Coordination.Client;

/// <summary>The state of a client's connection to its servers.</summary>
public enum ConnectionState
{
    /// <summary>The client is connecting and has no session yet.</summary>
    Connecting,

    /// <summary>The client is connected.</summary>
    Connected,

    /// <summary>The client is connected to a server without a quorum. Reads work but may return stale data; writes are refused.</summary>
    ConnectedReadOnly,

    /// <summary>
    /// The connection is lost, and the client is trying to reconnect. The session may have expired: stop using anything that depends on it,
    /// such as a lock.
    /// </summary>
    Suspended,

    /// <summary>
    /// The session has expired, and its ephemeral znodes are gone. This client and its watches have ended: create a new client. With <see
    /// cref="CoordinationClientOptions.RenewSession"/>, the client begins a new session by itself.
    /// </summary>
    Expired,

    /// <summary>The client was closed, or has stopped because a server refused its credentials.</summary>
    Closed,
}
