namespace Skep.Registries;

/// <summary>A request to a registry has failed; the message says why.</summary>
public sealed class RegistryException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Whether the registry has denied access.</summary>
    public bool IsDenied { get; init; }
}
