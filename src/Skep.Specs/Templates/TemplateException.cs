namespace Skep.Specs.Templates;

/// <summary>A template cannot be expanded; the message says why.</summary>
public sealed class TemplateException(string message) : Exception(message);
