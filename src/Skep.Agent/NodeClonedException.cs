namespace Skep.Agent;

/// <summary>The managers have refused this machine, because another one is running with the same identity.</summary>
public sealed class NodeClonedException(string message) : Exception(message);
