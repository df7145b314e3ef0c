namespace Skep.Storage.Restic;

/// <summary>restic has exited with an error.</summary>
internal sealed class ResticException(string message) : IOException(message)
{
    /// <summary>Whether another process holds the repository's lock.</summary>
    public bool IsLocked { get; init; }
}
