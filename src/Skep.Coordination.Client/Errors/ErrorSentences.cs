using Skep.Jute;

namespace Skep.Coordination.Client;

/// <summary>The messages for the protocol's error codes.</summary>
internal static class ErrorSentences
{
    public static CoordinationException Exception(ErrorCode error, OpCode operation, string path) => error switch
    {
        ErrorCode.SessionExpired => new SessionExpiredException(),
        ErrorCode.ConnectionLoss => new ConnectionLossException(path, For(error, operation, path), null),
        _ => new CoordinationException(error, path, For(error, operation, path)),
    };

    public static string For(ErrorCode error, OpCode operation, string path)
    {
        string reason = error switch
        {
            ErrorCode.NoNode when operation is OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl => "the parent does not exist",
            ErrorCode.NoNode => "the node does not exist",
            ErrorCode.NodeExists => "the node already exists",
            ErrorCode.NotEmpty => "the node has children",
            ErrorCode.BadVersion => "the expected version does not match the node's version",
            ErrorCode.NoAuth => "permission denied for all identities of this session",
            ErrorCode.NoChildrenForEphemerals => "the parent is ephemeral and can have no children",
            ErrorCode.InvalidAcl => "the ACL is empty or contains an invalid identity",
            ErrorCode.AuthFailed => "the credentials were refused",
            ErrorCode.BadArguments => "the server considers the path or another argument invalid",
            ErrorCode.Unimplemented => "the server does not support this operation, or it is not enabled there",
            ErrorCode.NotReadOnly => "the server has lost its quorum and is read-only",
            ErrorCode.SessionMoved => "the session has moved to another server",
            ErrorCode.QuotaExceeded => "the quota is exceeded",
            ErrorCode.ThrottledOp when operation == OpCode.RaiseSequence =>
                "some members have not reported that they support the request: they may be down, or run an earlier version",
            ErrorCode.ThrottledOp => "the server is overloaded",
            ErrorCode.NoWatcher => "there is no watch for this path",
            ErrorCode.ConnectionLoss => "the connection was lost",
            _ => $"the server returned error {error} ({(int)error})",
        };
        return path.Length == 0 ? $"{operation}: {reason}" : $"{operation} {path}: {reason}";
    }
}
