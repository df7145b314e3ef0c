using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Scheduling;

/// <summary>The two implementations of overlay networks. They cannot exchange traffic, so a network stays on one of them.</summary>
public enum NodeKind
{
    /// <summary>A node that runs swarmd.</summary>
    Skep,

    /// <summary>A Docker Engine that joined as a worker.</summary>
    DockerEngine,
}

/// <summary>A multi-host network of a task.</summary>
/// <param name="Id">The network's ID.</param>
/// <param name="Name">The network's name.</param>
/// <param name="WhyUnsupported">Why Skep nodes cannot attach the task to it; null if they can.</param>
public sealed record RequiredNetwork(string Id, string Name, string? WhyUnsupported)
{
    /// <summary>Whether a Skep node provides it only while the node requires encryption.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>The kind of node that has its tasks; null if it has none.</summary>
    public NodeKind? InUseOn { get; init; }

    /// <summary>The kind of node that had its last task, if that task may be replaced.</summary>
    public NodeKind? LastUsedOn { get; init; }

    public static NodeKind KindOf(Node node) => SkepMark.IsOn(node) ? NodeKind.Skep : NodeKind.DockerEngine;
}
