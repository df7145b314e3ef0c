using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Threading.Channels;
using Skep.Raft;
using Skep.Store.Durability;
using Skep.Store.Members;

namespace Skep.Store.Groups;

/// <summary>
/// Delays groups that release 0.1.0 does not know until every manager knows them, so that both builds can share a cluster and can be
/// downgraded until then. The leader queries the others out of band; an earlier build does not respond. When all have responded in one
/// round, the leader records the initial members in the store.
/// </summary>
internal sealed class GroupBeginning
{
    private const ulong NewestOfFirstRelease = 2;
    private const byte Question = 1;
    private const byte Answer = 2;
    private const int MessageSizeBytes = 1 + sizeof(ulong);
    private static readonly TimeSpan Pace = TimeSpan.FromSeconds(1);

    private readonly RaftHost _host;
    private readonly DurableStore _store;
    private readonly TimeProvider _time;

    // The groups that this manager waits for, with the members that have responded.
    private readonly ConcurrentDictionary<ulong, Channel<ulong>> _awaited = [];

    /// <param name="store">The managers' group.</param>
    public GroupBeginning(RaftHost host, DurableStore store, TimeProvider time)
    {
        (_host, _store, _time) = (host, store, time);
        store.Heard = Hear;
    }

    /// <summary>Whether a group has started. Those of release 0.1.0 start with the cluster.</summary>
    public bool IsOver(ulong groupId) =>
        groupId <= NewestOfFirstRelease || _host.Holds(groupId) || _store.Store.Read(view => GroupBootstrap.Of(groupId, view)) is not null;

    /// <summary>Returns when the group has started. Until then this manager reports that it knows the group.</summary>
    public async Task WaitAsync(ulong groupId, CancellationToken ct)
    {
        Channel<ulong> answers = _awaited.GetOrAdd(groupId, static _ => Channel.CreateBounded<ulong>(
            new BoundedChannelOptions(64) { FullMode = BoundedChannelFullMode.DropOldest }));
        try
        {
            while (!IsOver(groupId))
            {
                if (_store.Members.View is not { IsLeading: true } view
                    || !await AskAllAsync(groupId, view, answers.Reader, ct))
                {
                    await PauseAsync(groupId, ct);
                    continue;
                }
                try
                {
                    await _store.Store.UpdateAsync(tx => GroupBootstrap.Note(groupId, view.Voters, tx), ct);
                }
                catch (StoreException)
                {
                    // Another manager leads, or the disk is full: the next round tries again.
                    await Task.Delay(Pace, _time, ct);
                }
            }
        }
        finally
        {
            _awaited.TryRemove(groupId, out _);
        }
    }

    /// <summary>The group's initial members if the log has nothing of it; none on a manager that the group's leader adds.</summary>
    public IReadOnlyList<RaftMember> BootstrapMembers(ulong groupId)
    {
        // No other manager is left that could have bootstrapped it.
        bool isAlone = _store.Members.View.Members is [{ Kind: MemberKind.Voter } only] && only.Id == _host.Member.Id;
        if (isAlone || (groupId <= NewestOfFirstRelease && _store.IsBootstrapper))
        {
            return [_host.Member];
        }
        IReadOnlyList<RaftMember> founders = _store.Store.Read(view => GroupBootstrap.Of(groupId, view)) ?? [];
        return founders.Any(f => f.Id == _host.Member.Id) ? founders : [];
    }

    // A manager that joins gets the record with the log, long before the next round.
    private async Task PauseAsync(ulong groupId, CancellationToken ct)
    {
        using StoreSubscription records = _store.Store.Subscribe();
        records.Filter = GroupBootstrap.IsRecord;
        if (!IsOver(groupId))
        {
            // A snapshot ends the subscription, and may have the record too.
            Task written = records.Commits.WaitToReadAsync(ct).AsTask();
            await written.WaitAsync(Pace, _time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    private async Task<bool> AskAllAsync(ulong groupId, MembersView view, ChannelReader<ulong> answers, CancellationToken ct)
    {
        while (answers.TryRead(out _))
        {
            // Of an earlier round: the member may run another build by now.
        }
        HashSet<ulong> missing = [.. view.Members.Select(static m => m.Id).Where(id => id != view.SelfId)];
        foreach (ulong member in missing)
        {
            _store.Tell(member, Message(Question, groupId));
        }
        using var timeout = new CancellationTokenSource(Pace, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            while (missing.Count > 0)
            {
                missing.Remove(await answers.ReadAsync(either.Token));
            }
            return true;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return false;
        }
    }

    private void Hear(ulong from, ReadOnlyMemory<byte> message)
    {
        if (message.Length != MessageSizeBytes)
        {
            return;
        }
        ulong groupId = BinaryPrimitives.ReadUInt64LittleEndian(message.Span[1..]);
        if (_awaited.TryGetValue(groupId, out Channel<ulong>? answers))
        {
            switch (message.Span[0])
            {
                case Question:
                    _store.Tell(from, Message(Answer, groupId));
                    break;
                case Answer:
                    answers.Writer.TryWrite(from);
                    break;
            }
        }
    }

    private static byte[] Message(byte kind, ulong groupId)
    {
        byte[] message = new byte[MessageSizeBytes];
        message[0] = kind;
        BinaryPrimitives.WriteUInt64LittleEndian(message.AsSpan(1), groupId);
        return message;
    }
}
