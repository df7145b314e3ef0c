using Skep.Compose.Model;
using Skep.Specs;

namespace Skep.Compose.Translation;

/// <summary>One run of <c>docker build</c>.</summary>
/// <param name="Image">The tag in the user's engine.</param>
/// <param name="Name">The same name in the cluster.</param>
/// <param name="At">The line of the key <c>build</c>.</param>
/// <param name="Arguments">The other flags, and the context.</param>
/// <param name="Dockerfile">The text for standard input; null if the Dockerfile is a file.</param>
/// <param name="Variables">Environment variables that hold secrets.</param>
public sealed record ImageBuild(
    string Image,
    ClusterImage Name,
    Location At,
    IReadOnlyList<string> Arguments,
    string? Dockerfile,
    IReadOnlyDictionary<string, string> Variables)
{
    internal bool HasInputOf(ImageBuild other) =>
        Arguments.SequenceEqual(other.Arguments) && Dockerfile == other.Dockerfile && Variables.SequenceEqual(other.Variables);
}
