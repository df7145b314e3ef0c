namespace Skep.Manager.Routing.Acme;

internal enum AcmeFault
{
    /// <summary>No connection, no response in time, or a server error.</summary>
    Unavailable,

    /// <summary>The TLS handshake with the server failed.</summary>
    Untrusted,

    /// <summary>The response is not what RFC 8555 describes.</summary>
    Malformed,

    RateLimited,

    Refused,
}

/// <summary>A request to the authority failed. The message is bounded and printable.</summary>
internal sealed class AcmeException(AcmeFault fault, string message, Exception? inner = null) : Exception(message, inner)
{
    public AcmeFault Fault { get; } = fault;

    public AcmeProblem? Problem { get; init; }

    public bool IsNotFound { get; init; }

    public TimeSpan? RetryAfter { get; init; }

    public static AcmeException Malformed(string what, Exception? inner = null) => new(AcmeFault.Malformed, what, inner);
}
