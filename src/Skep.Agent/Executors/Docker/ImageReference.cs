using Skep.Specs;

namespace Skep.Agent.Executors.Docker;

/// <summary>Converts image names to the engine's form.</summary>
internal static class ImageReference
{
    private const string Algorithm = "sha256:";

    /// <summary>
    /// The name of a spec's image in the engine. An image of the cluster has its digest as the tag: a loaded image has no registry digest,
    /// and its ID depends on the engine's store.
    /// </summary>
    public static string InEngine(string image) => ClusterImage.Of(image) is { Digest: { } digest } own && IsDigest(digest)
        ? $"{ClusterImage.Domain}/{own.Name}:{digest[Algorithm.Length..]}"
        : Tagged(image);

    public static bool IsDigest(string? text) => text?.Length == Algorithm.Length + 64
        && text.StartsWith(Algorithm, StringComparison.Ordinal) && text[Algorithm.Length..].All(char.IsAsciiHexDigitLower);

    /// <summary>Adds a tag if there is none; otherwise the engine would pull all tags.</summary>
    public static string Tagged(string image)
    {
        if (image.Contains('@', StringComparison.Ordinal))
        {
            return image;
        }

        string name = image[(image.LastIndexOf('/') + 1)..];
        return name.Contains(':', StringComparison.Ordinal) ? image : image + ":latest";
    }
}
