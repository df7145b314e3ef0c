using Skep.Specs;

namespace Skep.Agent.Executors.Docker;

/// <summary>Converts image names to the engine's form.</summary>
internal static class ImageReference
{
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
