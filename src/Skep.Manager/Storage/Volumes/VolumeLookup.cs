using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>Finds the volumes and copies that a request names. Each lookup throws a refusal if there is none.</summary>
internal static class VolumeLookup
{
    public static StoredVolume Find(IStoreView view, string name) => StoredVolumes.Find(view, name)
        ?? throw Refusal.NotFound($"volume {UserText.Short(name)} not found; swarmctl volume ls lists the volumes that have a node");

    public static StoredVolume FindUnlocked(IStoreView view, string name) => Find(view, name) switch
    {
        { Hold: { OperationId.Length: > 0 } hold } =>
            throw Refusal.Precondition($"the {hold.Description} is in progress; wait for it, or cancel it: swarmctl volume cancel {name}"),
        var volume => volume,
    };

    public static StoredVolumeCopy FindCopy(IStoreView view, StoredVolume volume, string node) =>
        volume.CopyOn(node) ?? volume.Copies.Where(c => NameOf(view, c) == node).ToList() switch
        {
            [var only] => only,
            [] => throw Refusal.NotFound(
                $"volume {volume.Name} has no copy on node {UserText.Short(node)}, only on "
                + UserText.List(volume.Copies.Select(c => NameOf(view, c)))),
            var several => throw Refusal.Invalid(
                $"several nodes are named {UserText.Short(node)}: use one of the ids "
                + UserText.List(several.Select(static c => c.NodeId))),
        };

    /// <summary>The name of a copy's node.</summary>
    public static string NameOf(IStoreView view, StoredVolumeCopy copy) =>
        view.Get<Node>(copy.NodeId) is { } node ? UserText.Short(ObjectNames.Of(node)) : copy.NodeName;
}
