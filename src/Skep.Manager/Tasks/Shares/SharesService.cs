using Grpc.Core;
using Skep.Api;
using Skep.Scheduling;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Shares;

/// <summary>Shows and sets the settings of shares.</summary>
/// <param name="ledger">Reads the shares' usage from the scheduler.</param>
public sealed class SharesService(ClusterStore store, Func<RoleLedger> ledger) : V1.Shares.SharesBase
{
    public override Task<ListSharesResponse> List(ListSharesRequest request, ServerCallContext context)
    {
        RoleLedger roles = ledger();
        var settings = store.Read(StoredShares.Roles.All)
            .ToDictionary(static r => r.Value.Name, static r => r.Value, StringComparer.Ordinal);
        IEnumerable<RoleShare> shares =
            from name in settings.Keys.Union(roles.Holders).Order(StringComparer.Ordinal)
            let used = roles.UsedBy(name)
            select new RoleShare
            {
                Setting = settings.GetValueOrDefault(name) ?? StoredShares.Default(name),
                UsedNanoCpus = used.NanoCpus,
                UsedMemoryBytes = used.MemoryBytes,
                Share = used.ShareOf(roles.Total),
            };
        return Task.FromResult(new ListSharesResponse { Roles = { shares } });
    }

    public override async Task<RoleSetting> Set(SetShareRequest request, ServerCallContext context)
    {
        RoleSetting setting = null!;
        await WriteAsync(tx =>
        {
            setting = StoredShares.Find(tx, request.Name);
            setting.Weight = request.Weight ?? setting.Weight;
            setting.Preempts = request.Preempts ?? setting.Preempts;
            setting.LimitNanoCpus = request.LimitNanoCpus == -1 ? null : request.LimitNanoCpus ?? setting.LimitNanoCpus;
            setting.LimitMemoryBytes = request.LimitMemoryBytes == -1 ? null : request.LimitMemoryBytes ?? setting.LimitMemoryBytes;
            setting.KeepNanoCpus = request.KeepNanoCpus ?? setting.KeepNanoCpus;
            setting.KeepMemoryBytes = request.KeepMemoryBytes ?? setting.KeepMemoryBytes;
            int count = StoredShares.Roles.All(tx).Count(r => r.Value.Name != request.Name) + 1;
            StoredShares.Put(tx, StoredShares.Fault(setting, count) is { } fault ? throw Refusal.Invalid(fault) : setting);
        });
        return setting;
    }

    public override async Task<RemoveShareResponse> Remove(RemoveShareRequest request, ServerCallContext context)
    {
        RoleSetting usual = StoredShares.Default(request.Name);
        await WriteAsync(tx => StoredShares.Put(
            tx,
            StoredShares.Find(tx, request.Name).Equals(usual)
                ? throw Refusal.NotFound($"share '{UserText.Short(request.Name)}' has no settings")
                : usual));
        return new RemoveShareResponse();
    }

    private async Task WriteAsync(Action<WriteTransaction> change)
    {
        try
        {
            await store.UpdateAsync(change);
        }
        catch (StoreException e)
        {
            throw Refusal.From(e);
        }
    }
}
