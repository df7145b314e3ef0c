using System.Collections.Immutable;
using Google.Protobuf;
using Skep.Raft;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Groups;

/// <summary>A consumer group as the managers' log has it.</summary>
/// <param name="State">Its members; null for one that only commits offsets.</param>
/// <param name="Offsets">The committed offsets.</param>
internal sealed record StoredGroup(GroupState? State, ImmutableDictionary<PartitionId, CommittedOffset> Offsets)
{
    public static readonly StoredGroup New = new(null, ImmutableDictionary<PartitionId, CommittedOffset>.Empty);
}

/// <summary>The replicated state of all consumer groups.</summary>
internal sealed class GroupTable : IStateMachine
{
    private ImmutableDictionary<string, StoredGroup> _groups = ImmutableDictionary<string, StoredGroup>.Empty;

    /// <summary>All groups, by their names.</summary>
    public ImmutableDictionary<string, StoredGroup> Groups => Volatile.Read(ref _groups);

    public void Apply(ulong index, ReadOnlyMemory<byte> command) =>
        Volatile.Write(ref _groups, With(_groups, GroupCommand.Parser.ParseFrom(command.Span)));

    public Func<Stream, CancellationToken, Task> CaptureSnapshot()
    {
        ImmutableDictionary<string, StoredGroup> groups = _groups;
        return (stream, _) =>
        {
            foreach (GroupCommand command in ToCommands(groups))
            {
                command.WriteDelimitedTo(stream);
            }

            return Task.CompletedTask;
        };
    }

    public Task RestoreSnapshotAsync(ulong index, Stream snapshot, CancellationToken ct)
    {
        ImmutableDictionary<string, StoredGroup> groups = ImmutableDictionary<string, StoredGroup>.Empty;
        while (Wire.TryRead(snapshot, GroupCommand.Parser) is { } command)
        {
            groups = With(groups, command);
        }

        Volatile.Write(ref _groups, groups);
        return Task.CompletedTask;
    }

    /// <summary>The commands that make these groups.</summary>
    public static IEnumerable<GroupCommand> ToCommands(ImmutableDictionary<string, StoredGroup> groups)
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
            case GroupCommand.CommandOneofCase.Delete:
                return groups.Remove(command.Delete);
            case GroupCommand.CommandOneofCase.DeleteOffsets:
                return Without(groups, command.DeleteOffsets);
            default:
                // A command from a later version.
                return groups;
        }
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
