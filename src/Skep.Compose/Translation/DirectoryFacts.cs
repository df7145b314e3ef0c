using Skep.V1;

namespace Skep.Compose.Translation;

/// <summary>What a user can ask for a relative bind.</summary>
public enum DirectoryChoice
{
    /// <summary>Bind it on the node on which the command runs.</summary>
    Bind,

    /// <summary>Copy its files into a new volume.</summary>
    Copy,

    /// <summary>Use a volume, and leave its files alone.</summary>
    Volume,

    /// <summary>Bind what an earlier deployment has bound.</summary>
    Keep,
}

/// <summary>What decides whether a relative bind is bound, copied or neither.</summary>
/// <param name="Cluster">What the managers know.</param>
/// <param name="Choices">The user's, by absolute path.</param>
/// <param name="RealPath">Resolves the links in a path that exists. It throws <see cref="IOException"/>.</param>
public sealed record DirectoryFacts(
    FindDirectoriesResponse Cluster, IReadOnlyDictionary<string, DirectoryChoice> Choices, Func<string, string> RealPath);
