using Docker.Swarmkit.V1;
using Skep.Agent.Displays;

namespace Skep.Agent.Executors;

/// <summary>
/// What a task gets from its node: the secrets and configs that it refers to, with their templates expanded, its display and its
/// networking.
/// </summary>
public interface ITaskDependencies
{
    /// <summary>The task's display; null if its service wants none.</summary>
    TaskDisplay? Display => null;

    /// <summary>The node's networking; null where there is none.</summary>
    ITaskNetwork? Network => null;

    /// <summary>Shows in a running task's status that it is unhealthy, or differs from its spec; an empty text removes that.</summary>
    Task ReportProblemAsync(string problem) => Task.CompletedTask;

    /// <summary>Returns a secret's content.</summary>
    /// <exception cref="TaskRejectedException">The node has not received it, or its template is invalid.</exception>
    ReadOnlyMemory<byte> GetSecret(SecretReference reference);

    /// <summary>Returns a config's content.</summary>
    /// <exception cref="TaskRejectedException">The node has not received it, or its template is invalid.</exception>
    ReadOnlyMemory<byte> GetConfig(ConfigReference reference);
}
