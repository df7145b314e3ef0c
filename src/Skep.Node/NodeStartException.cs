namespace Skep.Node;

/// <summary>The node cannot start, for a reason that the user can fix. The message explains how.</summary>
public sealed class NodeStartException(string message, Exception? inner = null) : Exception(message, inner);
