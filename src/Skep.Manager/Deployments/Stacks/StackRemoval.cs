using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Allocation;
using Skep.Manager.Control;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.VolumeOperations;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>
/// Removes a stack without waiting for its tasks. A network that stopping tasks still use keeps its addresses, and
/// <see cref="StackSweeper"/> removes it afterwards. A removal that is interrupted can be repeated.
/// </summary>
internal static class StackRemoval
{
    public static async Task<RemoveStackResponse> RunAsync(ClusterStore store, RemoveStackRequest request, ChangeAuthor author)
    {
        IStoreLists all = store.CaptureLists();
        StoredDeployment? deployment = store.Read(view => StoredDeployments.Find(view, request.Name));
        if (request.Fingerprint.Length > 0
            && request.Fingerprint != StackObjects.FingerprintOf(new StackObjects(request.Name, StoredDeployments.Objects(all)).Members))
        {
            throw new RpcException(new(StatusCode.Aborted, "the stack has changed during the request: try again"));
        }
        List<IStoreObject> members =
            [.. StoredDeployments.MembersByStack(all)[request.Name].OrderBy(StackObjects.NameOf, StringComparer.Ordinal)];
        if (members.Count == 0 && deployment is null && !store.Read(view => HasFailedRestore(view, request)))
        {
            throw NotFound(request.Name, StackVolumes.Unused(store, request.Name, request.AnyLabel));
        }
        if (deployment is { State: Deployment.Types.State.Running }
            && !StackOwnership.MayInterrupt(deployment, members, request.AnyLabel))
        {
            throw Refusal.Denied(DeploymentText.BlockedByOthers(request.Name));
        }

        // The deployment goes first, so that it creates no more services.
        await store.UpdateAsync(tx =>
        {
            if (StoredOperations.ActiveOn(tx, VolumeBackups.OfStack(request.Name)) is { IsCommitted: false } running)
            {
                throw Refusal.Precondition(
                    $"the {running.Operation.Description} is in progress: wait for it, or end it with "
                    + $"swarmctl stack backups --cancel {request.Name}");
            }
            StoredDeployments.Kind.Remove(tx, StoredDeployments.KeyOf(request.Name));
            BackupSchedules.RemoveOfStack(tx, request.Name);
            IncompleteRestores.NoteRemoval(tx, request.Name);
        });
        await ForgetOperationsAsync(store, request.Name);
        await StackSweeper.RemoveSpecsAsync(store, CancellationToken.None);
        List<Service> services = [.. members.OfType<Service>()];
        await store.BatchAsync(services, (tx, service) =>
        {
            if (tx.Get<Service>(service.Id) is not null)
            {
                tx.Remove<Service>(service.Id);
                ServiceRevisions.RecordRemoval(tx, service.Id, author);
            }
        });

        HashSet<string> used = ObjectUses.BySpecs(store.CaptureLists(), withPrevious: false);
        List<IStoreObject> unused = [.. members.Where(o => o is not Service && !used.Contains(o.Id) && !IsNeededIngress(store, o))];
        ILookup<string, SwarmTask> tasks = ObjectUses.ByTasks(store, [.. unused.OfType<Network>()]);
        List<IStoreObject> leaving = store.Read(
            view => unused.FindAll(o => tasks.Contains(o.Id) && tasks[o.Id].All(t => ControlService.IsLeaving(view, t))));
        await store.BatchAsync(leaving, static (tx, network) => StoredDeployments.LeavingNetworks.Put(tx, network.Id, new()));
        List<IStoreObject> removed =
        [
            .. services,
            .. await ObjectUses.RemoveUnusedAsync(store, unused.Where(o => !tasks.Contains(o.Id)), false, CancellationToken.None),
            .. leaving,
        ];
        List<(string Name, string? OtherUser)> volumes = store.Read(view =>
            StackVolumes.Declared(view, request.Name, services).ConvertAll(name => (name, StackVolumes.OtherUser(view, name, services))));
        List<string> left = [.. StackVolumes.Unused(store, request.Name, request.AnyLabel).Except(volumes.Select(static v => v.Name))];
        return new()
        {
            Removed =
            {
                removed.OrderBy(RankOf).Select(static o => new PlannedObject
                {
                    Kind = StackObjects.KindOf(o),
                    Action = PlannedObject.Types.Action.Remove,
                    Plan = new() { Name = StackObjects.NameOf(o) },
                }),
            },
            Warnings =
            {
                members.ExceptBy(removed.Select(static o => o.Id), static o => o.Id).Select(static o =>
                    $"{StackObjects.KindOf(o)} {StackObjects.NameOf(o)} stays, because a service or container outside the stack uses it"),
                volumes.Where(static v => v.OtherUser is not null).Select(static v =>
                    $"volume {v.Name} stays, because it may hold data of the service {v.OtherUser}; to delete it, run "
                    + $"swarmctl volume rm {v.Name}"),
                left.Select(static name =>
                    $"volume {name} stays, because no removed service mounts it; to delete it, run swarmctl volume rm {name}"),
            },
            Volumes = { volumes.Where(static v => v.OtherUser is null).Select(static v => v.Name) },
            LeftVolumes = { left },
        };
    }

    // A restore creates the stack's objects last, so a drill that has failed has none.
    private static bool HasFailedRestore(IStoreView view, RemoveStackRequest request) =>
        SharedKinds.AccessOf(view, request.Name).Covers(request.AnyLabel)
        && (IncompleteRestores.Find(view, request.Name) is { IsStackRemoved: false } || FailedOperationsOf(view, request.Name).Any());

    private static RpcException NotFound(string stack, List<string> volumes) => volumes.Count == 0
        ? StacksService.NotFound(stack)
        : Refusal.NotFound(
            $"stack {UserText.Short(stack)} not found, but its volumes remain: {UserText.List(volumes)}. Delete them with swarmctl "
            + "volume rm");

    private static IEnumerable<string> FailedOperationsOf(IStoreLists view, string stack) => StoredOperations.Ended.All(view)
        .Where(ended => ended.Value.Volumes[0] == VolumeBackups.OfStack(stack) && ended.Value.Error.Length > 0)
        .Select(static ended => ended.Key);

    // A backup that has failed would stay a problem, and nothing could succeed in its place.
    private static Task ForgetOperationsAsync(ClusterStore store, string stack) =>
        store.BatchAsync(FailedOperationsOf(store.CaptureLists(), stack), StoredOperations.Ended.Remove);

    private static int RankOf(IStoreObject stored) => stored switch { Service => 0, Secret => 1, Config => 2, _ => 3 };

    private static bool IsNeededIngress(ClusterStore store, IStoreObject stored) =>
        stored is Network network && IngressNetwork.Is(network) && store.CaptureLists().List<Service>().Any(IngressNetwork.IsNeededBy);
}
