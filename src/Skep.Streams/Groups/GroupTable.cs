using System.Collections.Concurrent;
using System.Collections.Immutable;
using Google.Protobuf;
using Skep.Raft;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.Streams.Transactions;
using Skep.V1;

namespace Skep.Streams.Groups;

/// <summary>A consumer group as the managers' log has it.</summary>
/// <param name="State">Its members; null for one that only commits offsets.</param>
/// <param name="Offsets">The committed offsets.</param>
internal sealed record StoredGroup(GroupState? State, ImmutableDictionary<PartitionId, CommittedOffset> Offsets)
{
    public static readonly StoredGroup New = new(null, ImmutableDictionary<PartitionId, CommittedOffset>.Empty);
}

/// <summary>Consumer groups and transactions after an entry of their log.</summary>
internal sealed record CoordinatorState(ImmutableDictionary<string, StoredGroup> Groups, TransactionTable Transactions, long Index)
{
    public static readonly CoordinatorState Empty = new(ImmutableDictionary<string, StoredGroup>.Empty, TransactionTable.Empty, 0);
}

/// <summary>
/// The replicated state of all consumer groups and transactions. They share a log, so one entry commits a transaction and its offsets.
/// </summary>
internal sealed class GroupTable : IStateMachine
{
    private readonly ConcurrentDictionary<ulong, TaskCompletionSource<TransactionOutcome>> _awaited = [];
    private volatile CoordinatorState _current = CoordinatorState.Empty;

    public CoordinatorState Current => _current;

    /// <summary>All groups, by their names.</summary>
    public ImmutableDictionary<string, StoredGroup> Groups => _current.Groups;

    /// <summary>Proposes a transaction's command, and returns its outcome.</summary>
    public async Task<TransactionOutcome> ProposeAsync(Func<ReadOnlyMemory<byte>, Task> append, TransactionCommand command)
    {
        command.Token = (ulong)Random.Shared.NextInt64(1, long.MaxValue);
        var outcome = new TaskCompletionSource<TransactionOutcome>(TaskCreationOptions.RunContinuationsAsynchronously);
        _awaited[command.Token] = outcome;
        try
        {
            await append(new GroupCommand { Transaction = command }.ToByteArray());
            return await outcome.Task;
        }
        finally
        {
            _awaited.TryRemove(command.Token, out _);
        }
    }

    public void Apply(ulong index, ReadOnlyMemory<byte> command)
    {
        GroupCommand parsed = GroupCommand.Parser.ParseFrom(command.Span);
        if (parsed.Transaction is not { } transaction)
        {
            _current = new CoordinatorState(With(Groups, parsed), WithoutSuperseded(_current, parsed), (long)index);
            return;
        }

        TransactionOutcome outcome = TransactionRules.Apply(_current.Transactions, transaction, (long)index);
        IEnumerable<GroupCommand> commits =
            outcome.Offsets.Where(static g => g.Offsets.Count > 0).Select(static g => new GroupCommand { Offsets = g });
        _current = new CoordinatorState(commits.Aggregate(Groups, With), outcome.Table, (long)index);
        _awaited.GetValueOrDefault(transaction.Token)?.TrySetResult(outcome);
    }

    public Func<Stream, CancellationToken, Task> CaptureSnapshot()
    {
        CoordinatorState captured = _current;
        return (stream, _) =>
        {
            foreach (GroupCommand command in ToCommands(captured))
            {
                command.WriteDelimitedTo(stream);
            }

            return Task.CompletedTask;
        };
    }

    public Task RestoreSnapshotAsync(ulong index, Stream snapshot, CancellationToken ct)
    {
        CoordinatorState state = CoordinatorState.Empty with { Index = (long)index };
        while (Wire.TryRead(snapshot, GroupCommand.Parser) is { } command)
        {
            state = command.Producer is { } producer ? state with { Transactions = state.Transactions.With(producer) }
                : state with { Groups = With(state.Groups, command) };
        }

        _current = state;
        return Task.CompletedTask;
    }

    /// <summary>The commands that make this state.</summary>
    public static IEnumerable<GroupCommand> ToCommands(CoordinatorState state) =>
        ToCommands(state.Groups).Concat(state.Transactions.All.Values.Select(static p => new GroupCommand { Producer = p }));

    private static IEnumerable<GroupCommand> ToCommands(ImmutableDictionary<string, StoredGroup> groups)
    {
        const int MaxInOne = 10_000;
        foreach ((string id, StoredGroup group) in groups)
        {
            if (group.State is { } state)
            {
                yield return new GroupCommand { Group = state };
            }

            foreach (CommittedOffset[] offsets in group.Offsets.Values.Chunk(MaxInOne))
            {
                yield return new GroupCommand { Offsets = new OffsetCommits { Group = id, Offsets = { offsets } } };
            }
        }
    }

    // The later write wins, as in Kafka: a transaction that commits after a reset of its group's offsets does not undo the reset.
    private static TransactionTable WithoutSuperseded(CoordinatorState state, GroupCommand command) =>
        !state.Transactions.Active.IsEmpty && command.Offsets is { Offsets: [{ IsMirrored: false }, ..] } reset
        && state.Groups.GetValueOrDefault(reset.Group)?.State is null or { Members.Count: 0, AssignedMembers.Count: 0 }
            ? state.Transactions.WithoutPendingOffsets(reset)
            : state.Transactions;

    private static ImmutableDictionary<string, StoredGroup> With(ImmutableDictionary<string, StoredGroup> groups, GroupCommand command)
    {
        switch (command.CommandCase)
        {
            case GroupCommand.CommandOneofCase.Group:
                return groups.SetItem(command.Group.Id,
                    groups.GetValueOrDefault(command.Group.Id, StoredGroup.New) with { State = command.Group });
            case GroupCommand.CommandOneofCase.Offsets:
                StoredGroup group = groups.GetValueOrDefault(command.Offsets.Group, StoredGroup.New);
                return groups.SetItem(command.Offsets.Group, group with
                {
                    Offsets = group.Offsets.SetItems(command.Offsets.Offsets.Select(
                        static o => KeyValuePair.Create(new PartitionId(Wire.Id(o.Topic), o.Index), o))),
                });
            case GroupCommand.CommandOneofCase.Assigned:
                StoredGroup before = groups.GetValueOrDefault(command.Assigned.Group, StoredGroup.New);
                return groups.SetItem(command.Assigned.Group, before with { State = With(before.State, command.Assigned) });
            case GroupCommand.CommandOneofCase.Delete:
                return groups.Remove(command.Delete);
            case GroupCommand.CommandOneofCase.DeleteOffsets:
                return Without(groups, command.DeleteOffsets);
            default:
                // A command from a later version.
                return groups;
        }
    }

    private static GroupState With(GroupState? before, AssignedGroupChange change)
    {
        HashSet<string> replaced = [.. change.Removed, .. change.Members.Select(static member => member.Id)];
        return new()
        {
            Id = change.Group,
            Generation = change.Epoch,
            ProtocolType = Subscription.ProtocolType,
            EmptySinceMs = change.EmptySinceMs,
            IsAssigned = true,
            AssignedMembers = { (before?.AssignedMembers ?? []).Where(member => !replaced.Contains(member.Id)), change.Members },
        };
    }

    private static ImmutableDictionary<string, StoredGroup> Without(ImmutableDictionary<string, StoredGroup> groups, DeletedOffsets deleted)
    {
        Guid topic = Wire.Id(deleted.Topic);
        string[] names = deleted.Group.Length > 0 ? [deleted.Group] : [.. groups.Keys];
        foreach (string name in names)
        {
            if (groups.TryGetValue(name, out StoredGroup? group))
            {
                PartitionId[] gone = [.. group.Offsets.Keys.Where(
                    p => p.Topic == topic && (deleted.Indexes.Count == 0 || deleted.Indexes.Contains(p.Index)))];
                StoredGroup left = group with { Offsets = group.Offsets.RemoveRange(gone) };
                groups = left is { State: null, Offsets.IsEmpty: true } ? groups.Remove(name) : groups.SetItem(name, left);
            }
        }

        return groups;
    }
}
