namespace Skep.Manager.Connections;

/// <summary>A session has broken off. Another attempt may succeed, for example if only a manager that relayed it has stopped.</summary>
internal sealed class NodeLostException(string message, Exception? cause = null) : IOException(message, cause);
