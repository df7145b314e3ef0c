using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Control;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Specs;
using Skep.Store;

namespace Skep.Manager.Stacks;

/// <summary>Finds what uses networks, secrets and configs.</summary>
internal static class ObjectUses
{
    /// <summary>The IDs of the networks, secrets and configs that a spec gives its tasks.</summary>
    public static IEnumerable<string> Of(ServiceSpec? spec) => SpecReferences.NetworksOf(spec).Select(static n => n.Target)
        .Concat(FilesOf(spec?.Task));

    /// <summary>The IDs of the objects that services use, or that deployments are about to give them.</summary>
    /// <param name="withPrevious">Whether the specs that a rollback returns to count.</param>
    public static HashSet<string> BySpecs(IStoreLists view, bool withPrevious)
    {
        ServiceSpec[] specs =
            [.. view.List<Service>().Select(static s => s.Spec), .. StoredDeployments.Specs.All(view).Select(static s => s.Value)];
        ServiceSpec?[] previous =
            withPrevious ? [.. view.List<Service>().Select(static s => s.PreviousSpec), .. ServiceRevisions.AllSpecs(view)] : [];
        HashSet<string?> certificates = new(specs.Concat(previous).Select(SpecReferences.CertificateOf), StringComparer.OrdinalIgnoreCase);
        return
        [
            .. specs.SelectMany(Of),
            .. previous.SelectMany(static spec => FilesOf(spec?.Task)),
            .. view.List<Secret>().Where(s => certificates.Contains(s.Spec?.Annotations?.Name ?? "")).Select(static s => s.Id),
        ];
    }

    /// <summary>The tasks that still need one of these objects, by the object's ID. It does not hold the store while it walks.</summary>
    public static ILookup<string, SwarmTask> ByTasks(ClusterStore store, IReadOnlyCollection<IStoreObject> objects)
    {
        var byId = objects.DistinctBy(static o => o.Id).ToDictionary(static o => o.Id);
        return (from task in byId.Count == 0 ? [] : store.CaptureLists().List<SwarmTask>()
                where !task.HasEnded()
                from id in FilesOf(task.Spec).Concat(task.Networks.Select(static a => a.Network?.Id ?? ""))
                    .Concat((task.Spec?.Networks ?? []).Select(static n => n.Target)).Where(byId.ContainsKey).Distinct()
                where store.Read(view => byId[id] is Network
                    ? ControlService.Uses(view, task, id)
                    : task.IsWanted() || !TaskFacts.NoLongerBlocks(task, view.Get<Node>(task.NodeId)))
                select (id, task)).ToLookup(static use => use.id, static use => use.task);
    }

    /// <summary>The network, secret or config with an ID, or null.</summary>
    public static IStoreObject? Find(IStoreView view, string id) =>
        view.Get<Secret>(id) ?? view.Get<Config>(id) ?? (IStoreObject?)view.Get<Network>(id);

    /// <summary>Removes a network, secret or config, if it exists.</summary>
    public static void Remove(WriteTransaction tx, string id)
    {
        switch (Find(tx, id))
        {
            case Secret:
                tx.Remove<Secret>(id);
                break;
            case Config:
                tx.Remove<Config>(id);
                break;
            case Network:
                tx.Remove<Network>(id);
                break;
        }
        StoredDeployments.LeavingNetworks.Remove(tx, id);
    }

    /// <summary>Removes objects, except those that a spec uses at the time of the transaction.</summary>
    /// <returns>The removed objects.</returns>
    public static async Task<List<IStoreObject>> RemoveUnusedAsync(
        ClusterStore store, IEnumerable<IStoreObject> objects, bool withPrevious, CancellationToken ct)
    {
        List<IStoreObject> removed = [];
        foreach (IStoreObject[] batch in objects.Chunk(ClusterStore.MaxChanges / 2))
        {
            await store.UpdateAsync(
                tx =>
                {
                    HashSet<string> used = BySpecs(tx, withPrevious);
                    foreach (IStoreObject unused in batch.Where(o => !used.Contains(o.Id)))
                    {
                        Remove(tx, unused.Id);
                        removed.Add(unused);
                    }
                },
                ct);
        }
        return removed;
    }

    private static IEnumerable<string> FilesOf(TaskSpec? spec) =>
        SpecReferences.IdsOf(spec, ResourceType.Secret).Concat(SpecReferences.IdsOf(spec, ResourceType.Config));
}
