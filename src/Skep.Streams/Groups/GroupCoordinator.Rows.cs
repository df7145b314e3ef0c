using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.V1;

namespace Skep.Streams.Groups;

internal sealed partial class GroupCoordinator
{
    private const int MaxTopicsNamed = 20;

    /// <summary>One page of the groups in the log. A manager that does not coordinate them knows of no rebalance.</summary>
    public ConsumerGroupRows Rows(Paging paging)
    {
        List<KeyValuePair<string, StoredGroup>> found = [.. table.Groups.Where(g => paging.Matches(g.Key))];
        return new()
        {
            Rows = { paging.Page(found.OrderBy(static g => g.Key, StringComparer.Ordinal)).Select(g => Row(g.Key, g.Value)) },
            Total = (uint)found.Count,
        };
    }

    private ConsumerGroupRow Row(string id, StoredGroup stored)
    {
        (string state, int members) = MembersOf(id, stored);
        IEnumerable<string?> topics = stored.Offsets.Keys.Select(static p => p.Topic).Distinct().Select(t => metadata().Find(t)?.Name);
        return new()
        {
            Id = id,
            State = state,
            Members = (uint)members,
            Topics = { topics.OfType<string>().Order(StringComparer.Ordinal).Take(MaxTopicsNamed) },
            Partitions = (uint)stored.Offsets.Count,
            LastCommitAt = stored.Offsets.IsEmpty ? null
                : DateTimeOffset.FromUnixTimeMilliseconds(stored.Offsets.Values.Max(static o => o.TimeMs)).ToTimestamp(),
        };
    }

    private (string State, int Members) MembersOf(string id, StoredGroup stored)
    {
        lock (_gate)
        {
            if (((IGroup?)_assigned.GetValueOrDefault(id)?.Group ?? _groups.GetValueOrDefault(id)) is { } group)
            {
                return (group.StateName, group.MemberCount);
            }

            int members = stored.State is { } state ? state.Members.Count + state.AssignedMembers.Count : 0;
            return (members > 0 ? nameof(GroupPhase.Stable) : nameof(GroupPhase.Empty), members);
        }
    }
}
