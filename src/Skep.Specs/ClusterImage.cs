using System.Diagnostics.CodeAnalysis;

namespace Skep.Specs;

/// <summary>
/// How a spec refers to one of the cluster's own images: <c>skep.internal/NAME:TAG@DIGEST</c>, with the digest of the image's config.
/// The domain is reserved for private use, so a node that does not know the notation finds no registry.
/// </summary>
/// <param name="Name">The name in the cluster, without a tag.</param>
/// <param name="Digest">Null until a manager has pinned the tag.</param>
public sealed record ClusterImage(string Name, string Tag, string? Digest)
{
    public const string Domain = "skep.internal";

    private const string Prefix = Domain + "/";

    /// <summary>Whether a spec's image is one of the cluster's.</summary>
    public static bool Is([NotNullWhen(true)] string? image) => image?.StartsWith(Prefix, StringComparison.Ordinal) == true;

    /// <summary>Reads a spec's image; null if it is not one of the cluster's.</summary>
    public static ClusterImage? Of(string? image) => Is(image) ? Named(image) : null;

    /// <summary>The image of the cluster that a typed name would mean, with or without the domain; null if the name is invalid.</summary>
    public static ClusterImage? Named(string? image)
    {
        if (!ImageReference.TryParse(image, out ImageReference? parsed))
        {
            return null;
        }

        // A path cannot have the port or the capitals of a registry's domain.
        string name = parsed.Domain == Domain ? parsed.Path
            : parsed.Domain != ImageReference.DefaultDomain ? $"{parsed.Domain.Replace(':', '-').ToLowerInvariant()}/{parsed.Path}"
            : parsed.Familiar.Split(':', '@')[0];
        return ImageReference.TryParse(Prefix + name, out _) ? new(name, parsed.Tag ?? "latest", parsed.Digest) : null;
    }

    /// <summary>The reference in a spec.</summary>
    public override string ToString() => $"{Prefix}{Name}:{Tag}{(Digest is null ? "" : "@" + Digest)}";
}
