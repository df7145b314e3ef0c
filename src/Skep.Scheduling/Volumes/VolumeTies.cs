using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.V1;

namespace Skep.Scheduling;

/// <summary>A volume's data on one node.</summary>
public sealed record VolumeOnNode(string Volume, string NodeId, string NodeName)
{
    /// <summary>Set if the data is a directory that this service binds. <see cref="Volume"/> is then its path.</summary>
    public ServiceSpec? BoundBy { get; init; }
}

/// <summary>What the records of a task's volumes require of its node. Pure.</summary>
/// <param name="Held">The copies that the task needs. It can run only if all are on one node.</param>
/// <param name="Released">Old copies of volumes that are to start empty. The task avoids their nodes, so it never meets stale data.</param>
public sealed record VolumeTies(IReadOnlyList<VolumeOnNode> Held, IReadOnlyList<VolumeOnNode> Released)
{
    /// <summary>The task may run on any node.</summary>
    public static VolumeTies None { get; } = new([], []);

    /// <summary>A volume with several copies, among which a person has yet to choose. The task then gets no node.</summary>
    public StoredVolume? Undecided { get; init; }

    /// <summary>Whether the task may run on any node.</summary>
    public bool IsEmpty => Held.Count + Released.Count == 0;

    /// <summary>Looks up the volumes that tie a task.</summary>
    /// <param name="volumes">Their names.</param>
    /// <param name="service">The name of the task's service.</param>
    /// <param name="recordOf">Finds the record of a volume.</param>
    public static VolumeTies Of(IReadOnlyList<string> volumes, string service, Func<string, StoredVolume?> recordOf)
    {
        if (volumes.Count == 0)
        {
            return None;
        }
        List<VolumeOnNode> held = [], released = [];
        StoredVolume? undecided = null;
        foreach (StoredVolume volume in volumes.Select(recordOf).OfType<StoredVolume>())
        {
            if (volume.CopyFor(service) is { } copy)
            {
                held.Add(new(volume.Name, copy.NodeId, copy.NodeName));
            }
            else
            {
                released.AddRange(volume.Copies.Select(c => new VolumeOnNode(volume.Name, c.NodeId, c.NodeName)));
                undecided ??= volume is { Hold.OperationId: "" } ? volume : null;
            }
        }
        return new(held, released) { Undecided = undecided };
    }

    /// <summary>The same, with the directories that pin a service.</summary>
    public VolumeTies WithBindsOf(Service? service)
    {
        if (HostBinds.NodeOf(service?.Spec) is not { } nodeId)
        {
            return this;
        }
        string path = HostBinds.PathsOf(service!.Spec.Task)[0];
        return this with { Held = [new(path, nodeId, nodeId) { BoundBy = service.Spec }, .. Held] };
    }

    /// <summary>Whether the task may run on a node.</summary>
    public bool Allow(string nodeId)
    {
        for (int i = 0; i < Held.Count; i++)
        {
            if (Held[i].NodeId != nodeId)
            {
                return false;
            }
        }
        for (int i = 0; i < Released.Count; i++)
        {
            if (Released[i].NodeId == nodeId)
            {
                return false;
            }
        }
        return Undecided is null;
    }
}
