using Skep.V1;

namespace Skep.Specs.Routes;

/// <summary>A route that a service's labels declare.</summary>
/// <param name="Route">The route. It shares its middlewares with other routes, so clone it before changing it.</param>
/// <param name="IsFromTraefik">Whether it comes from Traefik's labels, which may be meant for another proxy.</param>
public sealed record DeclaredRoute(HttpRoute Route, bool IsFromTraefik)
{
    /// <summary>Whether its only problem is that it lacks the <see cref="ImagePort"/>.</summary>
    public bool NeedsImagePort { get; init; }
}
