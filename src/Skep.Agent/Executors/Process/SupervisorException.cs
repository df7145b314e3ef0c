using Skep.Supervisor.Protocol;

namespace Skep.Agent.Executors.Process;

/// <summary>The supervisor rejected a request; the message explains why to the user.</summary>
internal sealed class SupervisorException(ReplyCode code, string message) : Exception(message)
{
    public ReplyCode Code { get; } = code;
}

/// <summary>There is no supervisor: its binary is missing, or it cannot be started or reached.</summary>
internal sealed class SupervisorUnavailableException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>The connection ended before the response arrived; the supervisor may have executed the request.</summary>
internal sealed class SupervisorGoneException() : Exception("the connection to the supervisor was closed");
