namespace Skep.Storage.Restic;

/// <summary>restic has exited with an error.</summary>
internal sealed class ResticException(string message) : IOException(message);
