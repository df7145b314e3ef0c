using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Threading.Channels;
using Skep.Raft;
using Skep.Store.Durability;
using Skep.Store.Members;

namespace Skep.Store.Groups;

/// <summary>
/// Holds back groups that the first release does not know until every manager knows them, so that managers of both builds can share a
/// cluster, and all can go back to the earlier build until then. The managers' leader asks the others, beside the messages of the managers'
/// group; an earlier build does not answer. When all have answered at once, the leader notes the founders in the store.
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

    // The groups that this manager waits for, with the members that have answered.
    private readonly ConcurrentDictionary<ulong, Channel<ulong>> _awaited = [];

    /// <param name="store">The managers' group.</param>
    public GroupBeginning(RaftHost host, DurableStore store, TimeProvider time)
    {
        (_host, _store, _time) = (host, store, time);
        store.Heard = Hear;
    }

    /// <summary>Whether a group has begun. Those of the first release begin with the cluster.</summary>
    public bool IsOver(ulong groupId) =>
        groupId <= NewestOfFirstRelease || _host.Holds(groupId) || _store.Store.Read(view => GroupFounders.Of(groupId, view)) is not null;

    /// <summary>Returns when the group has begun. Until then this manager answers that it knows the group.</summary>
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
                    await Task.Delay(Pace, _time, ct);
                    continue;
                }
                try
                {
                    await _store.Store.UpdateAsync(tx => GroupFounders.Note(groupId, view.Voters, tx), ct);
                }
                catch (StoreException)
                {
                    // Another manager leads, or the disk is full: the next look decides anew.
                    await Task.Delay(Pace, _time, ct);
                }
            }
        }
        finally
        {
            _awaited.TryRemove(groupId, out _);
        }
    }

    /// <summary>
    /// The members that the group begins with where the log holds nothing of it; none at a manager that the group's leader takes in.
    /// </summary>
    public IReadOnlyList<RaftMember> Founders(ulong groupId)
    {
        // Nobody else is left who could have founded it.
        bool isAlone = _store.Members.View.Members is [{ Kind: MemberKind.Voter } only] && only.Id == _host.Member.Id;
        if (isAlone || (groupId <= NewestOfFirstRelease && _store.IsFounder))
        {
            return [_host.Member];
        }
        IReadOnlyList<RaftMember> founders = _store.Store.Read(view => GroupFounders.Of(groupId, view)) ?? [];
        return founders.Any(f => f.Id == _host.Member.Id) ? founders : [];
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
