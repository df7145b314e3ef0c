using Grpc.Core;
using Skep.Api;

namespace Skep.Identity.Joining;

/// <summary>A manager has permanently rejected the node: trying again with the same token or certificate is useless.</summary>
public sealed class JoinRefusedException : Exception
{
    public JoinRefusedException(Status status)
        : base(RemovedNode.WithRemedy($"rpc error: code = {status.StatusCode} desc = {status.Detail}")) => StatusCode = status.StatusCode;

    /// <summary>Creates the exception for a problem that this node found in the manager's response.</summary>
    public JoinRefusedException(string message)
        : base(message)
    {
    }

    public JoinRefusedException(string message, Exception cause)
        : base(message, cause)
    {
    }

    /// <summary>For serializers only.</summary>
    public JoinRefusedException()
    {
    }

    /// <summary>The manager's status code; null if this node itself refused.</summary>
    public StatusCode? StatusCode { get; }
}
