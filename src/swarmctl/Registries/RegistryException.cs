namespace Swarmctl.Registries;

/// <summary>A registry did not return a digest; the message says why.</summary>
internal sealed class RegistryException(string message, Exception? cause = null) : Exception(message, cause);
