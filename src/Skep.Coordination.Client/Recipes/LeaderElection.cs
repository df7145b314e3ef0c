using System.Runtime.CompilerServices;
using System.Text;
using Skep.Jute;

namespace Skep.Coordination.Client.Recipes;

/// <summary>Elects one leader among several candidates. The candidate that has waited longest leads next.</summary>
/// <param name="client">The client whose session represents the candidate.</param>
/// <param name="path">The path of the election: a parent znode that is created when needed.</param>
/// <param name="id">The name that the others see for this candidate.</param>
/// <param name="grace">
/// How long the connection may be lost before <see cref="LockHandle.LostToken"/> is canceled, because another candidate may lead then.
/// </param>
public sealed class LeaderElection(CoordinationClient client, string path, string id, TimeSpan? grace = null)
{
    private readonly WaitingLine _line = new(client, path, grace);

    /// <summary>Waits until this candidate is the leader. Disposing the result resigns.</summary>
    public async Task<LockHandle> CampaignAsync(CancellationToken ct = default) =>
        (await _line.EnterAsync("candidate-", Encoding.UTF8.GetBytes(id), WaitingLine.Predecessor, null, ct).ConfigureAwait(false))!;

    /// <summary>Returns the leader's id; null if there is no leader.</summary>
    public async Task<string?> GetLeaderAsync(CancellationToken ct = default)
    {
        while (true)
        {
            try
            {
                if ((await _line.ReadAsync(ct).ConfigureAwait(false)) is not [string first, ..])
                {
                    return null;
                }
                return Encoding.UTF8.GetString((await client.GetDataAsync(OwnNode.Join(path, first), ct).ConfigureAwait(false)).Data.Span);
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode)
            {
                if (e.Path == path)
                {
                    return null;
                }
            }
        }
    }

    /// <summary>Returns the leader's current id (null if there is no leader), and again after each change.</summary>
    public async IAsyncEnumerable<string?> ObserveAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        string? reported = null;
        bool isFirst = true;
        while (true)
        {
            (string? leader, Func<Task> changed) = await LookAsync(ct).ConfigureAwait(false);
            if (isFirst || leader != reported)
            {
                yield return leader;
            }
            (reported, isFirst) = (leader, false);
            await changed().ConfigureAwait(false);
        }
    }

    private async Task<(string? Leader, Func<Task> Changed)> LookAsync(CancellationToken ct)
    {
        while (true)
        {
            try
            {
                if (await _line.ReadAsync(ct).ConfigureAwait(false) is [string first, ..])
                {
                    // Watch only the leader's own znode, so that other candidates do not cause events.
                    Watched<NodeData> leader = await client.GetDataAndWatchAsync(OwnNode.Join(path, first), ct).ConfigureAwait(false);
                    return (Encoding.UTF8.GetString(leader.Value.Data.Span), () => WaitAsync(leader));
                }
                Watched<NodeChildren> candidates = await client.GetChildrenAndWatchAsync(path, ct).ConfigureAwait(false);
                if (candidates.Value.Children.Count == 0)
                {
                    return (null, () => WaitAsync(candidates));
                }
                candidates.Dispose();
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode)
            {
                if (e.Path == path)
                {
                    await OwnNode.EnsureAsync(client, path, ct).ConfigureAwait(false);
                }
            }
        }

        async Task WaitAsync<T>(Watched<T> watched)
        {
            using (watched)
            {
                await watched.Changed.WaitAsync(ct).ConfigureAwait(false);
            }
        }
    }
}
