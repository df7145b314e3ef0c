using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Manager.Orchestration.Revisions;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>
/// Removes what stacks leave behind: replaced secrets and configs, the networks of removed stacks, the writes of a Deploy call that did not
/// commit, specs that will not be applied, and the deployments of stacks without objects.
/// </summary>
/// <param name="gate">A Deploy call holds it until it commits, so a draft that the sweeper finds is abandoned.</param>
internal sealed class StackSweeper(ClusterStore store, SemaphoreSlim gate, TimeProvider time, ILogger logger) : StoreWorker
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);

    // The client of a deployment gets this long to read how it ended, even if the stack is empty.
    private static readonly TimeSpan ResultTime = TimeSpan.FromSeconds(10);

    // The tasks that keep an object from being removed.
    private readonly HashSet<string> _awaitedTasks = new(StringComparer.Ordinal);
    private DateTimeOffset _lastRun = DateTimeOffset.MinValue;
    private DateTimeOffset? _due;
    private bool _hasRetiredFiles;
    private bool _awaitsVolumes;

    public override DateTimeOffset? NextWake => _due < _lastRun + MinInterval ? _lastRun + MinInterval : _due;

    public override void Load(IStoreLists view) => (_lastRun, _due) = (DateTimeOffset.MinValue, DateTimeOffset.MinValue);

    public override bool Concerns(StoreChange change) =>
        change.Kind == StoreChangeKind.Remove || change.Object is SwarmTask or Node or Service or Resource;

    public override void Observe(StoreCommit commit)
    {
        if (commit.Changes.Any(MayFreeSomething))
        {
            _due = DateTimeOffset.MinValue;
        }
    }

    public override async Task StepAsync(CancellationToken ct)
    {
        if (NextWake is not { } wake || wake > time.GetUtcNow())
        {
            return;
        }
        await gate.WaitAsync(ct);
        try
        {
            _due = null;
            await RemoveSpecsAsync(store, ct);
            await RemoveObjectsAsync(ct);
            await TidyDeploymentsAsync(ct);
            await DeploymentHistory.SweepAsync(store, ct);
            await KeptDeployments.SweepAsync(store, ct);
            await StoredAccess.SweepAsync(store, ct);
            _awaitsVolumes = await Installations.SweepAsync(store, ct);
        }
        finally
        {
            gate.Release();
        }
        _lastRun = time.GetUtcNow();
    }

    /// <summary>Removes the specs that no waiting step will apply. The caller holds the gate.</summary>
    public static async Task RemoveSpecsAsync(ClusterStore store, CancellationToken ct)
    {
        IStoreLists all = store.CaptureLists();
        HashSet<string> needed =
        [
            .. StoredDeployments.Kind.All(all).SelectMany(static d => d.Value.Steps.Index()
                .Where(static s => s.Item.State == DeploymentStep.Types.State.Waiting)
                .Select(s => StoredDeployments.SpecKeyOf(d.Value, s.Index))),
        ];
        List<string> unneeded = [.. StoredDeployments.Specs.All(all).Select(static s => s.Key).Where(key => !needed.Contains(key))];
        await store.BatchAsync(unneeded, StoredDeployments.Specs.Remove, ct);
    }

    private static bool IsAboutVolumes(Resource resource, StoreChange change) => StoredVolumes.Inventories.KeyOf(resource) is not null
        || (change.Kind == StoreChangeKind.Remove && StoredVolumes.Kind.KeyOf(resource) is not null);

    private bool MayFreeSomething(StoreChange change) => change.Object switch
    {
        SwarmTask task => _awaitedTasks.Contains(task.Id),
        Node => _awaitedTasks.Count > 0,
        Resource resource when _awaitsVolumes && IsAboutVolumes(resource, change) => true,
        Resource resource => resource.Kind.StartsWith("skep.deployment", StringComparison.Ordinal)
            || SharedKinds.StackAccess.KeyOf(resource) is not null
            || StoredDeployments.LeavingNetworks.Read(resource) is not null
            || (_hasRetiredFiles && change.Kind == StoreChangeKind.Remove && ServiceRevisions.Stored.KeyOf(resource) is not null),
        Service when _hasRetiredFiles || _awaitedTasks.Count > 0 => true,
        _ => change.Kind == StoreChangeKind.Remove && StoredDeployments.StackOf(change.Object) is not null,
    };

    private async Task RemoveObjectsAsync(CancellationToken ct)
    {
        IStoreLists all = store.CaptureLists();
        List<(string Key, StoredDraft Value)> drafts = StoredDeployments.Drafts.All(all);
        List<string> leaving = [.. StoredDeployments.LeavingNetworks.All(all).Select(static n => n.Key)];
        List<string> retired = [.. StoredDeployments.Kind.All(all).SelectMany(static d => d.Value.RetiredFiles)];
        List<string> ids = [.. drafts.SelectMany(static d => d.Value.ObjectIds), .. leaving, .. retired];
        _hasRetiredFiles = retired.Count > 0;
        _awaitedTasks.Clear();
        HashSet<string> used = ids.Count == 0 ? [] : ObjectUses.BySpecs(all, withPrevious: true);
        List<IStoreObject> unused = store.Read(
            view => ids.Except(used).Select(id => ObjectUses.Find(view, id)).OfType<IStoreObject>().ToList());
        ILookup<string, SwarmTask> tasks = ObjectUses.ByTasks(store, unused);
        _awaitedTasks.UnionWith(tasks.Select(static users => users.First().Id));
        foreach (IStoreObject removed in await ObjectUses.RemoveUnusedAsync(store, unused.Where(o => !tasks.Contains(o.Id)), true, ct))
        {
            (string kind, string name) = (StackObjects.KindOf(removed), StackObjects.NameOf(removed));
            StackLog.Swept(logger, kind, name);
        }

        // A leaving network stays if a service uses it again.
        await store.BatchAsync(leaving.Where(id => !tasks.Contains(id)), StoredDeployments.LeavingNetworks.Remove, ct);
        await store.BatchAsync(drafts, static (tx, draft) => StoredDeployments.Drafts.Remove(tx, draft.Key), ct);
    }

    private async Task TidyDeploymentsAsync(CancellationToken ct)
    {
        IStoreLists all = store.CaptureLists();
        List<(string Key, StoredDeployment Value)> deployments = StoredDeployments.Kind.All(all);
        ILookup<string, IStoreObject>? members = deployments.Count == 0 ? null : StoredDeployments.MembersByStack(all);
        foreach ((string key, StoredDeployment seen) in deployments)
        {
            DateTimeOffset? expiry = members!.Contains(seen.Stack) ? null : seen.EndedAt?.ToDateTimeOffset() + ResultTime;
            string[] left = store.Read(view => seen.RetiredFiles.Where(id => ObjectUses.Find(view, id) is not null).ToArray());
            if (expiry <= time.GetUtcNow())
            {
                await ChangeAsync(key, seen, tx => StoredDeployments.Kind.Remove(tx, key), ct);
                continue;
            }
            _due = _due is null || expiry < _due ? expiry : _due;
            if (left.Length < seen.RetiredFiles.Count)
            {
                StoredDeployment tidied = seen.Clone();
                tidied.RetiredFiles.Clear();
                tidied.RetiredFiles.Add(left);
                await ChangeAsync(key, seen, tx => StoredDeployments.Put(tx, tidied), ct);
            }
        }
    }

    private Task<ulong> ChangeAsync(string key, StoredDeployment seen, Action<WriteTransaction> change, CancellationToken ct) =>
        store.UpdateAsync(
            tx =>
            {
                if (seen.Equals(StoredDeployments.Kind.Find(tx, key)))
                {
                    change(tx);
                }
            },
            ct);
}

/// <summary>Runs the <see cref="StackSweeper"/>.</summary>
internal sealed class StackSweeperLoop(ClusterStore store, StackSweeper sweeper, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, sweeper, time, logger);
