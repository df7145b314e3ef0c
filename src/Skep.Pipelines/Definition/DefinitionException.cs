namespace Skep.Pipelines.Definition;

/// <summary>A definition cannot be used; the message names the line, what was expected, and how to fix it.</summary>
public sealed class DefinitionException(string message) : Exception(message);
