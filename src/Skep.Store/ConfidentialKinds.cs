using Docker.Swarmkit.V1;

namespace Skep.Store;

/// <summary>The kinds of resources that hold keys or passwords. Like a secret's data, their content is never returned to clients.</summary>
public static class ConfidentialKinds
{
    /// <summary>The start of each such kind.</summary>
    public const string Prefix = "skep.confidential.";

    public static bool Include(Resource resource) => resource.Kind.StartsWith(Prefix, StringComparison.Ordinal);
}
