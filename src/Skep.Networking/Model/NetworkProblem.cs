namespace Skep.Networking.Model;

/// <summary>Something that keeps this node's networking from matching the endpoint table.</summary>
/// <param name="Text">The cause and the fix.</param>
/// <param name="ServiceId">The service that it affects, if only one.</param>
public sealed record NetworkProblem(NetworkProblemKind Kind, string Text, string ServiceId = "");

public enum NetworkProblemKind
{
    /// <summary>The kernel or the firewall rejected a change.</summary>
    Kernel,

    /// <summary>A published port conflicts with a listener of the host or with one of Skep's ports.</summary>
    Port,

    /// <summary>The traffic process, which has the DNS server, cannot listen or does not respond.</summary>
    Dns,

    /// <summary>The endpoint table cannot be saved, or the managers sent an older version.</summary>
    Table,

    /// <summary>This machine's data plane does not balance all published ports.</summary>
    DataPlane,

    /// <summary>A node that has serving tasks does not respond through its tunnel, or this one has lost its data path.</summary>
    Tunnel,
}
