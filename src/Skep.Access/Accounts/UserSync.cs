using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Linux;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>
/// Keeps the SCRAM records of streams in step with the users in the store. The transaction that changes a user also stores the change
/// for streams, so the next leader completes it after a crash. In the other direction, a record without a user, which Kafka's tools or a
/// manager of 0.2.0 created, is imported as a user without a console password or a role.
/// </summary>
public sealed class UserSync(ClusterStore store, IScramCredentials streams, TimeProvider time, ILogger<UserSync> logger) : IDisposable
{
    private const int ImportBatch = 100;

    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);
    private static readonly StoredKind<StoredUserChange> Pending = SharedKinds.UserChanges;

    private readonly SemaphoreSlim _one = new(1);

    /// <summary>Synchronizes while this manager leads: immediately, and then periodically.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        for (TimeSpan pause = FirstRetry; ; pause = Backoff.Next(pause, Interval))
        {
            try
            {
                await SyncAsync(null, ct);
                pause = Interval;
            }
            catch (RpcException e)
            {
                logger.SyncDelayed(e.Status.Detail);
            }
            await Task.Delay(pause, time, ct);
        }
    }

    public void Dispose() => _one.Dispose();

    /// <summary>All users' names in order, including those that await their import.</summary>
    internal List<string> Names() =>
        [.. StoredAccounts.Names(store.CaptureLists()).Union(Unimported(streams.Names)).Order(StringComparer.Ordinal)];

    internal Task<PasswordProof[]> DeriveAsync(string password) => Task.Run(() => streams.Derive(password));

    /// <summary>Completes pending changes, and imports one user or all.</summary>
    internal Task SyncAsync(string? name = null, CancellationToken ct = default) => ExclusivelyAsync(() => CatchUpAsync(name, ct), ct);

    /// <summary>Commits a change to a user, and applies it to streams.</summary>
    /// <param name="change">Changes the store, given the user's record in streams, and returns the change for streams.</param>
    internal Task ChangeAsync(string name, Func<WriteTransaction, User?, StoredUserChange> change, CancellationToken ct) =>
        ExclusivelyAsync(
            async () =>
            {
                await CatchUpAsync(name, ct);
                await CommitAsync(name, change);
            },
            ct);

    /// <summary>Commits the removal of a user. It revokes sessions and roles even while streams is unavailable.</summary>
    internal Task RemoveAsync(string name, Action<WriteTransaction> remove, CancellationToken ct) =>
        ExclusivelyAsync(
            async () =>
            {
                if (store.Read(view => StoredAccounts.Find(view, name)) is null)
                {
                    await CatchUpAsync(name, ct);
                }
                await CommitAsync(name, (tx, _) =>
                {
                    remove(tx);
                    return new();
                });
            },
            ct);

    private static bool IsTransient(RpcException e) => e.StatusCode is StatusCode.Unavailable or StatusCode.ResourceExhausted;

    private async Task ExclusivelyAsync(Func<Task> work, CancellationToken ct)
    {
        await _one.WaitAsync(ct);
        try
        {
            await work();
        }
        finally
        {
            _one.Release();
        }
    }

    // Pending changes come first, so a user who is created again finds the previous one's ACLs gone.
    private async Task CatchUpAsync(string? name, CancellationToken ct)
    {
        await streams.RequireLeaderAsync(ct);
        await ApplyPendingAsync();
        IEnumerable<string> names = streams.Names.Where(n => name is null || n.Equals(name, StringComparison.OrdinalIgnoreCase));
        foreach (string[] batch in Unimported(names).Chunk(ImportBatch))
        {
            ct.ThrowIfCancellationRequested();
            await store.WriteAsync(tx => batch.Where(n => IsUnimported(tx, n)).ToList().ForEach(n => StoredAccounts.Add(tx, n)));
        }
    }

    private async Task CommitAsync(string name, Func<WriteTransaction, User?, StoredUserChange> change)
    {
        await store.WriteAsync(tx =>
        {
            User? previous = streams.Find(name);
            StoredUserChange pending = change(tx, previous);
            pending.Previous = previous;
            Pending.Put(tx, name, pending);
        });
        try
        {
            await streams.RequireLeaderAsync(CancellationToken.None);
            await ApplyPendingAsync();
        }
        catch (RpcException e) when (IsTransient(e))
        {
            throw Refusal.Of(e.StatusCode, $"the change is saved, and will be applied to streams later: {e.Status.Detail}");
        }
    }

    private async Task ApplyPendingAsync()
    {
        foreach ((string name, StoredUserChange change) in store.Read(Pending.All))
        {
            try
            {
                await ApplyAsync(name, change);
            }
            catch (RpcException e) when (!IsTransient(e))
            {
                // A change that streams rejects would otherwise block all later ones.
                await store.WriteAsync(tx => Pending.Remove(tx, name));
                throw;
            }
            await store.WriteAsync(tx => Pending.Remove(tx, name));
        }
    }

    // A leader of 0.2.0 and Kafka's tools do not see pending changes. Their later changes to the user win.
    private Task ApplyAsync(string name, StoredUserChange change)
    {
        StoredAccount? account = store.Read(view => StoredAccounts.Find(view, name));
        User? record = streams.Find(name);
        if (change.Next is null)
        {
            return record is not null && account is null ? streams.RemoveAsync(name) : Task.CompletedTask;
        }
        return account?.Password?.Salt == change.PasswordSalt && Equals(record, change.Previous)
            ? streams.PutAsync(change.Next, isNew: record is null)
            : Task.CompletedTask;
    }

    // One read for each name, so that a long list does not block the store's writer.
    private IEnumerable<string> Unimported(IEnumerable<string> names) => names.Where(n => store.Read(view => IsUnimported(view, n)));

    private bool IsUnimported(IStoreView view, string name) =>
        StoredAccounts.Find(view, name) is null && Pending.Find(view, name) is null && streams.Find(name) is not null;
}
