namespace Skep.Specs.Routes;

/// <summary>A label is invalid or not supported. It becomes the problem of a route or middleware.</summary>
internal sealed class TraefikLabelException(string message) : FormatException(message);
