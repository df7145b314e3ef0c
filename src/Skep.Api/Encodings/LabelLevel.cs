using System.Globalization;
using Docker.Swarmkit.V1;
using Version = Docker.Swarmkit.V1.Version;

namespace Skep.Api;

/// <summary>
/// Numbers the sets of labels that builds understand; each level includes the lower ones. Nodes advertise their level, and admission
/// records the level at which it checked a spec.
/// </summary>
/// <remarks>
/// The record is the part of the spec version above 10^13; SwarmKit's messages have no other field for it. No client can forge it, because
/// every leader, released ones included, sets the spec version itself, to a Raft index. Every leader also copies it to the tasks, and
/// restores it with the spec in a rollback. Spec versions are only ever compared for equality.
/// </remarks>
public static class LabelLevel
{
    /// <summary>The engine label in which a node advertises its level.</summary>
    public const string EngineLabel = "skep.label-level";

    /// <summary>The level of release 0.2.0, which neither advertises nor records it.</summary>
    public const int Initial = 1;

    /// <summary>A Raft index that no cluster reaches.</summary>
    public const ulong MaxIndex = Step - 1;

    private const ulong Step = 10_000_000_000_000;

    /// <summary>The level of a node; 0 for Docker Engines and release 0.1.0.</summary>
    public static int Of(Node node) => node.Description?.Engine?.Labels switch
    {
        null => 0,
        var labels when int.TryParse(labels.GetValueOrDefault(EngineLabel), CultureInfo.InvariantCulture, out int level) => level,
        _ => node.Supports(Feature.ServiceLabels) ? Initial : 0,
    };

    /// <summary>The level that a spec version records; 0 if it records none.</summary>
    public static int Of(Version? specVersion) => (int)((specVersion?.Index ?? 0) / Step);

    /// <summary>The spec version that records a level.</summary>
    public static Version Record(ulong index, int level) => new() { Index = (index % Step) + ((ulong)level * Step) };
}
