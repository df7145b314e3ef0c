using System.Runtime.CompilerServices;
using Skep.Jute;

namespace Skep.Coordination.Client.Recipes;

/// <summary>A member of a group: its name, and the data that it has published.</summary>
public readonly record struct GroupMember(string Name, ReadOnlyMemory<byte> Data);

/// <summary>Keeps track of who is in a group: each member has an ephemeral znode below the group's path.</summary>
/// <param name="client">The client whose session represents a member that joins.</param>
/// <param name="path">The path of the group: a parent znode that is created when needed.</param>
public sealed class GroupMembership(CoordinationClient client, string path)
{
    /// <summary>
    /// Joins the group under a name. If an earlier session has a member of the same name, waits until that session has ended. Disposing the
    /// result leaves the group; its <see cref="LockHandle.LostToken"/> is canceled when the other members may no longer see this one.
    /// </summary>
    public async Task<LockHandle> JoinAsync(string name, ReadOnlyMemory<byte> data = default, CancellationToken ct = default)
    {
        string node = OwnNode.Join(path, name);
        while (true)
        {
            try
            {
                return new LockHandle(
                    client, await client.CreateOwnAsync(node, data, CreateMode.Ephemeral, ct).ConfigureAwait(false), null);
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode)
            {
                await OwnNode.EnsureAsync(client, path, ct).ConfigureAwait(false);
            }
            catch (CoordinationException e) when (e.ErrorCode is ErrorCode.NodeExists or ErrorCode.ConnectionLoss)
            {
                using Watched<Stat?> there = await client.ExistsAndWatchAsync(node, ct).ConfigureAwait(false);
                if (there.Value is Stat stat && stat.EphemeralOwner == client.SessionId)
                {
                    return new LockHandle(client, new CreatedNode(node, stat), null);
                }
                if (there.Value is not null)
                {
                    await there.Changed.WaitAsync(ct).ConfigureAwait(false);
                }
            }
        }
    }

    /// <summary>Returns the current members, sorted by name.</summary>
    public async Task<IReadOnlyList<GroupMember>> GetMembersAsync(CancellationToken ct = default)
    {
        try
        {
            return await ReadAsync((await client.GetChildrenAsync(path, ct).ConfigureAwait(false)).Children, ct).ConfigureAwait(false);
        }
        catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode)
        {
            return [];
        }
    }

    /// <summary>
    /// Returns the current members, and again after each change. If members join and leave in quick succession, some states may be skipped.
    /// </summary>
    public async IAsyncEnumerable<IReadOnlyList<GroupMember>> WatchAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        while (true)
        {
            using Watched<NodeChildren> children = await WatchChildrenAsync(ct).ConfigureAwait(false);
            yield return await ReadAsync(children.Value.Children, ct).ConfigureAwait(false);
            await children.Changed.WaitAsync(ct).ConfigureAwait(false);
        }
    }

    private async Task<Watched<NodeChildren>> WatchChildrenAsync(CancellationToken ct)
    {
        while (true)
        {
            try
            {
                return await client.GetChildrenAndWatchAsync(path, ct).ConfigureAwait(false);
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode)
            {
                await OwnNode.EnsureAsync(client, path, ct).ConfigureAwait(false);
            }
        }
    }

    private async Task<IReadOnlyList<GroupMember>> ReadAsync(IReadOnlyList<string> names, CancellationToken ct)
    {
        GroupMember?[] members = await Task.WhenAll(names.Order(StringComparer.Ordinal).Select(ReadOneAsync)).ConfigureAwait(false);
        return [.. members.OfType<GroupMember>()];

        async Task<GroupMember?> ReadOneAsync(string name)
        {
            try
            {
                return new GroupMember(name, (await client.GetDataAsync(OwnNode.Join(path, name), ct).ConfigureAwait(false)).Data);
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode)
            {
                return null;
            }
        }
    }
}
