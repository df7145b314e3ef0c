using Skep.Jute;

namespace Skep.Coordination.Client;

/// <summary>The kinds of znodes to create; the values are the protocol's flags.</summary>
public enum CreateMode
{
    /// <summary>Exists until it is deleted.</summary>
    Persistent = 0,

    /// <summary>Is deleted when the session ends.</summary>
    Ephemeral = 1,

    /// <summary>
    /// Like <see cref="Persistent"/>, and the server appends the parent's next sequence number, with ten digits, to the name.
    /// </summary>
    PersistentSequential = 2,

    /// <summary>Like <see cref="Ephemeral"/>, and the server appends the parent's next sequence number to the name.</summary>
    EphemeralSequential = 3,

    /// <summary>Is deleted some time after its last child.</summary>
    Container = 4,

    /// <summary>
    /// Is deleted when it has no children and has not changed for its time to live. ZooKeeper needs extendedTypesEnabled for this.
    /// </summary>
    PersistentWithTtl = 5,

    /// <summary>Like <see cref="PersistentWithTtl"/>, and the server appends the parent's next sequence number to the name.</summary>
    PersistentSequentialWithTtl = 6,
}

internal static class CreateModes
{
    public static OpCode Operation(this CreateMode mode) => mode switch
    {
        CreateMode.Container => OpCode.CreateContainer,
        CreateMode.PersistentWithTtl or CreateMode.PersistentSequentialWithTtl => OpCode.CreateTtl,
        _ => OpCode.Create2,
    };

    public static bool IsSequential(this CreateMode mode) =>
        mode is CreateMode.PersistentSequential or CreateMode.EphemeralSequential or CreateMode.PersistentSequentialWithTtl;

    public static void Check(this CreateMode mode, TimeSpan? ttl)
    {
        if (mode.Operation() == OpCode.CreateTtl != ttl.HasValue)
        {
            throw new ArgumentException($"a node of mode {mode} {(ttl.HasValue ? "cannot have" : "requires")} a TTL", nameof(ttl));
        }
    }
}
