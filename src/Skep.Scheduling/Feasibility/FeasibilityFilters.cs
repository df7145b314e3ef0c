namespace Skep.Scheduling;

/// <summary>The checks for whether a task can run on a node: SwarmKit's filters in its order, then Skep's.</summary>
[Flags]
public enum FeasibilityFilters
{
    /// <summary>No filter fails.</summary>
    None = 0,

    /// <summary>The node is READY and ACTIVE.</summary>
    Ready = 1 << 0,

    /// <summary>Reserved CPU, memory and generic resources are free.</summary>
    Resources = 1 << 1,

    /// <summary>The node has the volume, network and log plugins.</summary>
    Plugins = 1 << 2,

    /// <summary>The node meets the placement constraints.</summary>
    Constraints = 1 << 3,

    /// <summary>The node has one of the image's platforms.</summary>
    Platform = 1 << 4,

    /// <summary>The host-mode ports are free on the node.</summary>
    HostPorts = 1 << 5,

    /// <summary>The node is below the service's maximum replicas per node.</summary>
    MaxReplicas = 1 << 6,

    /// <summary>The node has a container engine, which tasks with an image need.</summary>
    Engine = 1 << 7,

    /// <summary>The node has the generic runtime the task is for.</summary>
    Runtime = 1 << 8,

    /// <summary>The node's agent is Skep's, which supports ingress ports.</summary>
    Ingress = 1 << 9,

    /// <summary>The node's agent supports the task's multi-host networks; every engine has host and bridge.</summary>
    Network = 1 << 10,

    /// <summary>The node holds the task's named local volumes. It is checked first, because it leaves at most one node.</summary>
    Volume = 1 << 11,

    /// <summary>The node's agent understands the <c>skep.*</c> labels that it would have to implement.</summary>
    Labels = 1 << 12,

    /// <summary>None of the task's networks is in use on the other kind of node.</summary>
    NetworkKind = 1 << 13,

    /// <summary>The node has a data path, which Skep nodes need for overlay networks and <c>skep.uses</c>.</summary>
    DataPath = 1 << 14,

    /// <summary>The node allows the task's host options, and would not ignore one.</summary>
    HostOptions = 1 << 15,

    /// <summary>The node's agent can load the cluster's own images.</summary>
    ClusterImage = 1 << 16,

    /// <summary>The node does not use Podman, or that supports the task's options.</summary>
    Podman = 1 << 17,

    /// <summary>The filters for multi-host networks.</summary>
    Networks = Network | NetworkKind | DataPath,

    /// <summary>Every filter: may the task be placed here?</summary>
    All = (1 << 18) - 1,

    /// <summary>The filters that a running task must keep passing; a paused node keeps its tasks.</summary>
    Staying = Resources | Constraints,

    /// <summary>The filters that depend only on the node, not on its tasks.</summary>
    NodeOnly = Ready | Plugins | Constraints | Platform | Engine | Runtime | Ingress | Networks | Volume | Labels | HostOptions
        | ClusterImage | Podman,

    /// <summary>The filters whose result changes with each task on the node.</summary>
    Usage = Resources | HostPorts | MaxReplicas,
}
