using Docker.Swarmkit.V1;

namespace Skep.Api;

/// <summary>
/// How a node is instructed to install its binaries from a package, and how it reports the result. A request is the SHA-256 of a package
/// and the number of the attempt, as in <c>5f8c…@2</c>.
/// </summary>
public static class PackageLabels
{
    /// <summary>The node's label with the request.</summary>
    public const string Wanted = "skep.package";

    /// <summary>The engine label with the last request that was fulfilled; empty before the first.</summary>
    public const string Installed = "skep.package";

    /// <summary>The engine label with the last request that could not be fulfilled, a space, and why.</summary>
    public const string Failed = "skep.package-failed";

    /// <summary>The engine label that says why the node cannot replace its binaries; missing if it can.</summary>
    public const string Unable = "skep.package-unable";

    public static string Request(string digest, long attempt) => $"{digest}@{attempt}";

    public static string DigestOf(string? request) => request?.Split('@')[0] ?? "";

    /// <summary>The last request that the node fulfilled, empty before the first; null if it cannot replace its binaries.</summary>
    public static string? InstalledOn(Node node) =>
        node?.Description?.Engine?.Labels.TryGetValue(Installed, out string? installed) == true ? installed : null;

    /// <summary>Why the node cannot replace its binaries.</summary>
    public static string WhyUnable(Node node) =>
        node?.Description?.Engine?.Labels.TryGetValue(Unable, out string? why) == true
            ? why
            : "its build is too old to replace its own binaries: install the package there, and restart swarmd";

    /// <summary>Why the node could not fulfill a request; null if it has not failed.</summary>
    public static string? WhyFailed(Node node, string request) =>
        node?.Description?.Engine?.Labels.TryGetValue(Failed, out string? failed) == true
        && failed.Split(' ', 2) is [var which, var why] && which == request ? why : null;
}
