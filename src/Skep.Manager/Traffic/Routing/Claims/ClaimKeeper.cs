using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Claims;

/// <summary>
/// Updates the records of hosts after changes that admission does not see: removed services, automatic rollbacks, new settings, and
/// services that an earlier release wrote. A free host goes to the oldest service that has a route for it. It also takes removed nodes off
/// the list of routers.
/// </summary>
internal sealed class ClaimKeeper(ClusterStore store) : StoreWorker
{
    private RouteIndex _index = null!;
    private bool _mayListRemovedNodes;

    public override DateTimeOffset? NextWake => _mayListRemovedNodes || _index.HasChangedHosts ? DateTimeOffset.MinValue : null;

    public override void Load(IStoreLists view)
    {
        _index = new(view);
        _mayListRemovedNodes = _index.Settings.RouterNodeIds.Count > 0;
    }

    public override bool Concerns(StoreChange change) => change.Object is SwarmTask or Node or Service or Network or Resource;

    public override void Observe(StoreCommit commit)
    {
        foreach (StoreChange change in commit.Changes)
        {
            _index.Set(change.Object, exists: change.Kind != StoreChangeKind.Remove);
            _mayListRemovedNodes |= change is { Kind: StoreChangeKind.Remove, Object: Node node }
                && _index.Settings.RouterNodeIds.Contains(node.Id);
        }
    }

    public override async Task StepAsync(CancellationToken ct)
    {
        _index.TakeChanged();
        if (_mayListRemovedNodes)
        {
            await store.UpdateAsync(DropRemovedNodes, ct);
            _mayListRemovedNodes = false;
        }

        // The index may be behind the store, so each change is decided again in its transaction. Services that had a host go first.
        IReadOnlyCollection<string> hosts = _index.TakeChangedHosts();
        IEnumerable<(string, Service?)> ended = hosts.Where(host => _index.IsOutOfDate(host, null)).Select(host => (host, (Service?)null));
        IEnumerable<(string, Service?)> waiting =
            from host in hosts
            from service in _index.ServicesOf(host)
            where _index.IsOutOfDate(host, service)
            orderby _index.IsRecorded(host, service) descending, service.Meta?.CreatedAt, HostNames.IsWildcard(host), service.Id
            select (host, (Service?)service);
        await store.BatchAsync<(string Host, Service? Service)>(
            [.. waiting, .. ended],
            static (tx, next) => ClaimRules.Put(
                tx, next.Host, ClaimRules.Of(tx).Settle(next.Host, next.Service is null ? null : tx.Get<Service>(next.Service.Id))),
            ct);
    }

    private static void DropRemovedNodes(WriteTransaction tx)
    {
        RoutingSettings settings = StoredSettings.Of(tx);
        string[] kept = [.. settings.RouterNodeIds.Where(id => tx.Get<Node>(id) is not null)];
        if (kept.Length < settings.RouterNodeIds.Count)
        {
            settings.RouterNodeIds.Clear();
            settings.RouterNodeIds.Add(kept);
            settings.Version++;
            StoredSettings.Put(tx, settings);
        }
    }
}

/// <summary>Runs the <see cref="ClaimKeeper"/>.</summary>
internal sealed class ClaimKeeperLoop(ClusterStore store, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, new ClaimKeeper(store), time, logger);
