using Skep.Jute;

namespace Skep.Coordination.Client;

/// <summary>A request failed; the message says why.</summary>
public class CoordinationException : Exception
{
    /// <summary>Creates the exception without a reason.</summary>
    public CoordinationException() : this("the request failed") { }

    /// <param name="message">What was wrong.</param>
    public CoordinationException(string message) : this(ErrorCode.SystemError, "", message) { }

    /// <param name="message">What was wrong.</param>
    /// <param name="innerException">The cause.</param>
    public CoordinationException(string message, Exception innerException) : this(ErrorCode.SystemError, "", message, innerException) { }

    /// <param name="errorCode">The error code of the protocol.</param>
    /// <param name="path">The requested znode; empty if there was none.</param>
    /// <param name="message">What was wrong.</param>
    /// <param name="innerException">The cause.</param>
    public CoordinationException(ErrorCode errorCode, string path, string message, Exception? innerException = null)
        : base(message, innerException)
    {
        ErrorCode = errorCode;
        Path = path;
    }

    /// <summary>The error code of the protocol.</summary>
    public ErrorCode ErrorCode { get; }

    /// <summary>The requested znode; empty if there was none.</summary>
    public string Path { get; }
}

/// <summary>
/// The connection was lost before the response arrived. The server may or may not have executed a write: check before you repeat it.
/// </summary>
public sealed class ConnectionLossException : CoordinationException
{
    /// <summary>Creates the exception without a reason.</summary>
    public ConnectionLossException() : this("the connection was lost; it is not known whether the request was executed") { }

    /// <param name="message">What was lost.</param>
    public ConnectionLossException(string message) : base(ErrorCode.ConnectionLoss, "", message) { }

    /// <param name="message">What was lost.</param>
    /// <param name="innerException">The cause.</param>
    public ConnectionLossException(string message, Exception? innerException)
        : base(ErrorCode.ConnectionLoss, "", message, innerException) { }

    internal ConnectionLossException(string path, string message, Exception? cause)
        : base(ErrorCode.ConnectionLoss, path, message, cause) { }
}

/// <summary>The session has expired: its ephemeral znodes and watches are gone, and its client no longer works.</summary>
public sealed class SessionExpiredException : CoordinationException
{
    /// <summary>Creates the exception without a reason.</summary>
    public SessionExpiredException() : this("the session has expired: its ephemeral nodes and watches are gone; connect a new client") { }

    /// <param name="message">What was lost.</param>
    public SessionExpiredException(string message) : base(ErrorCode.SessionExpired, "", message) { }

    /// <param name="message">What was lost.</param>
    /// <param name="innerException">The cause.</param>
    public SessionExpiredException(string message, Exception innerException)
        : base(ErrorCode.SessionExpired, "", message, innerException) { }
}

/// <summary>
/// Events were lost, because they arrived faster than the program read them. The stream has ended: open a new one, and read the watched
/// znodes again.
/// </summary>
public sealed class WatchOverflowException : Exception
{
    /// <summary>Creates the exception without a reason.</summary>
    public WatchOverflowException() : this("events were lost, because they arrived faster than they were read") { }

    /// <param name="message">What was lost.</param>
    public WatchOverflowException(string message) : base(message) { }

    /// <param name="message">What was lost.</param>
    /// <param name="innerException">The cause.</param>
    public WatchOverflowException(string message, Exception innerException) : base(message, innerException) { }
}
