using System.Runtime.CompilerServices;
using Skep.Jute;

namespace Skep.Coordination.Client.Recipes;

/// <summary>
/// A queue from which items come out in the order in which they were put in. Each item goes to exactly one client, even if connections are
/// lost. A server returns all items in one response, so the queue suits thousands of items, not millions.
/// </summary>
/// <param name="client">The client that puts items in and takes them out.</param>
/// <param name="path">The path of the queue: a parent znode that is created when needed.</param>
public sealed class DistributedQueue(CoordinationClient client, string path)
{
    private readonly string _items = OwnNode.Join(path, "items");
    private readonly OutcomeMarker _outcome = new(client, OwnNode.Join(path, "sessions"));
    private readonly DistributedLock _waiting = new(client, OwnNode.Join(path, "waiting"));
    private volatile bool _isMade;

    /// <summary>Puts an item in. Canceling has no effect once the request has been sent.</summary>
    public async Task EnqueueAsync(ReadOnlyMemory<byte> item, CancellationToken ct = default)
    {
        await MakeAsync(ct).ConfigureAwait(false);
        await _outcome.DoAsync(() => new Transaction().Create(OwnNode.Join(_items, "item-"), item, CreateMode.PersistentSequential), ct)
            .ConfigureAwait(false);
    }

    /// <summary>Takes out the first item.</summary>
    /// <returns>Null if the queue is empty.</returns>
    public async Task<ReadOnlyMemory<byte>?> TryDequeueAsync(CancellationToken ct = default)
    {
        await MakeAsync(ct).ConfigureAwait(false);
        return await TakeFirstAsync((await client.GetChildrenAsync(_items, ct).ConfigureAwait(false)).Children, ct).ConfigureAwait(false);
    }

    /// <summary>
    /// Takes out the first item; if there is none, waits for one. Only the first of the waiting clients watches the queue.
    /// </summary>
    public async Task<ReadOnlyMemory<byte>> DequeueAsync(CancellationToken ct = default)
    {
        if (await TryDequeueAsync(ct).ConfigureAwait(false) is ReadOnlyMemory<byte> first)
        {
            return first;
        }
        LockHandle turn = await _waiting.AcquireAsync(ct).ConfigureAwait(false);
        await using ConfiguredAsyncDisposable leaving = turn.ConfigureAwait(false);
        while (true)
        {
            using Watched<NodeChildren> items = await client.GetChildrenAndWatchAsync(_items, ct).ConfigureAwait(false);
            if (await TakeFirstAsync(items.Value.Children, ct).ConfigureAwait(false) is ReadOnlyMemory<byte> item)
            {
                return item;
            }
            await items.Changed.WaitAsync(ct).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the number of items.</summary>
    public async Task<int> CountAsync(CancellationToken ct = default) =>
        (await client.ExistsAsync(_items, ct).ConfigureAwait(false))?.NumChildren ?? 0;

    private async Task<ReadOnlyMemory<byte>?> TakeFirstAsync(IReadOnlyList<string> names, CancellationToken ct)
    {
        foreach (string name in WaitingLine.Sorted(names))
        {
            string item = OwnNode.Join(_items, name);
            try
            {
                NodeData node = await client.GetDataAsync(item, ct).ConfigureAwait(false);
                await _outcome.DoAsync(() => new Transaction().Delete(item), ct).ConfigureAwait(false);
                return node.Data;
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode && e.Path == item)
            {
                // Another client has taken it: try the next one.
            }
        }
        return null;
    }

    // The parent is not a container znode, so an empty queue is not deleted.
    private async Task MakeAsync(CancellationToken ct)
    {
        if (!_isMade)
        {
            await OwnNode.SetAsync(client, _items, CreateMode.Persistent, ct).ConfigureAwait(false);
            _isMade = true;
        }
    }
}
