namespace Skep.Manager.VolumeOperations;

/// <summary>What an attempt was working on has changed. The next attempt starts with the present state.</summary>
internal sealed class OperationOutdatedException(string message) : IOException(message);
