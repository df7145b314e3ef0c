using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Manager;

/// <summary>Names nodes in messages. A node chooses its own hostname.</summary>
internal static class NodeNames
{
    private const int MaxHostnameChars = 253;

    /// <summary>The node's hostname, or its ID if that is not fit for messages.</summary>
    public static string Of(Node node) =>
        ObjectNames.Of(node) is { Length: <= MaxHostnameChars } name && !name.Any(char.IsControl) ? name : node.Id;
}
