using Skep.V1;

namespace Skep.Specs.Routes;

/// <summary>A middleware that Traefik's labels define, and that routers of other services may name.</summary>
/// <param name="Steps">What it does, in order. Empty if it has a problem.</param>
/// <param name="Problem">Why the routes that use it are not served.</param>
public sealed record SharedMiddleware(IReadOnlyList<HttpMiddleware> Steps, string? Problem);
