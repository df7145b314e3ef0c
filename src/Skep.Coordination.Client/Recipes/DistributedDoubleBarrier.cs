using Skep.Jute;

namespace Skep.Coordination.Client.Recipes;

/// <summary>
/// A barrier at which members begin together and end together. Use a new path for each round, because members that still leave the last
/// round cannot be distinguished from those that enter the next one.
/// </summary>
/// <param name="client">The client whose session represents the member.</param>
/// <param name="path">The path of the barrier: a parent znode that is created when needed.</param>
/// <param name="members">How many members must have entered before any of them continues.</param>
public sealed class DistributedDoubleBarrier(CoordinationClient client, string path, int members)
{
    private const string Ready = "ready";
    private readonly string _own = OwnNode.Join(path, $"{Guid.NewGuid():N}");
    private readonly string _ready = OwnNode.Join(path, Ready);

    /// <summary>Enters the barrier, and waits until all members have entered.</summary>
    public async Task EnterAsync(CancellationToken ct = default)
    {
        // Set the watch first: the last member may enter and finish before this one looks.
        Task renewed = client.SessionRenewed;
        using Watched<Stat?> ready = await client.ExistsAndWatchAsync(_ready, ct).ConfigureAwait(false);
        await OwnNode.SetAsync(client, _own, CreateMode.Ephemeral, ct).ConfigureAwait(false);
        if (ready.Value is not null)
        {
            return;
        }
        if ((await MembersAsync(ct).ConfigureAwait(false)).Count >= members)
        {
            await OwnNode.SetAsync(client, _ready, CreateMode.Persistent, ct).ConfigureAwait(false);
            return;
        }
        try
        {
            await OwnNode.WaitAsync(ready.Changed, renewed, ct).ConfigureAwait(false);
            if (!ready.Changed.IsCompleted)
            {
                throw new SessionExpiredException(
                    $"{path}: the session ended, which removed this member from the barrier; the others wait until it enters again");
            }
        }
        catch (OperationCanceledException)
        {
            _ = OwnNode.DeleteAsync(client, _own);
            throw;
        }
    }

    /// <summary>Leaves the barrier, and waits until all members have left.</summary>
    public async Task LeaveAsync(CancellationToken ct = default)
    {
        string own = _own[(_own.LastIndexOf('/') + 1)..];
        while (true)
        {
            List<string> still = await MembersAsync(ct).ConfigureAwait(false);
            if (still.Count == 0 || (still.Count == 1 && still[0] == own))
            {
                await OwnNode.DeleteAsync(client, _own).ConfigureAwait(false);
                await OwnNode.DeleteAsync(client, _ready).ConfigureAwait(false);
                return;
            }
            // The first member stays until the end and waits for the last one; all others leave and wait for the first. So no member
            // watches all children.
            if (still[0] != own)
            {
                await OwnNode.DeleteAsync(client, _own).ConfigureAwait(false);
            }
            using Watched<Stat?> other = await client.ExistsAndWatchAsync(OwnNode.Join(path, still[0] == own ? still[^1] : still[0]), ct)
                .ConfigureAwait(false);
            if (other.Value is not null)
            {
                await other.Changed.WaitAsync(ct).ConfigureAwait(false);
            }
        }
    }

    private async Task<List<string>> MembersAsync(CancellationToken ct)
    {
        try
        {
            return [.. (await client.GetChildrenAsync(path, ct).ConfigureAwait(false)).Children.Where(c => c != Ready).Order(
                StringComparer.Ordinal)];
        }
        catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode)
        {
            return [];
        }
    }
}
