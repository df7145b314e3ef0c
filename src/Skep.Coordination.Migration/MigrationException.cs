namespace Skep.Coordination.Migration;

/// <summary>An import or export cannot continue. The message is meant for the user.</summary>
public sealed class MigrationException(string message) : Exception(message);
