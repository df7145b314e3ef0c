using Docker.Swarmkit.V1;
using Skep.V1;

namespace Skep.Manager;

/// <summary>The managers that take part in consensus, as the control API shows and protects them.</summary>
public interface IManagerMembers
{
    /// <summary>Returns the manager status of a node; null if the node does not take part in consensus.</summary>
    ManagerStatus? Find(string nodeId);

    /// <summary>Whether the others still have a quorum without this manager.</summary>
    bool CanLose(string nodeId);

    /// <summary>Why no other manager can join; null if one can.</summary>
    string? FullReason { get; }

    /// <summary>
    /// Returns the managers and their states, as far as this manager knows them. The names of their nodes are missing; the store has them.
    /// </summary>
    ManagersStatus Status();
}
