namespace Skep.Node.Http2Authority;

/// <summary>The client sent invalid HTTP/2 on the control socket; the connection is closed.</summary>
internal sealed class AuthorityException(string message) : Exception(message);
