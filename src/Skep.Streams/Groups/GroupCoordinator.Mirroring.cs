using Skep.Kafka;
using Skep.V1;

namespace Skep.Streams.Groups;

internal sealed partial class GroupCoordinator
{
    /// <summary>The groups in the managers' log.</summary>
    public IReadOnlyDictionary<string, StoredGroup> Stored => table.Groups;

    /// <summary>Commits offsets from a mirror's source or a backup, unless the group has members here.</summary>
    /// <returns>Kafka's error code.</returns>
    public async Task<short> ImportAsync(string group, IEnumerable<CommittedOffset> offsets, bool allowsMembers = false)
    {
        // With the longest metadata, a command has about 1 MiB.
        const int MaxInOne = 250;
        foreach (CommittedOffset[] some in offsets.Chunk(MaxInOne))
        {
            short error = Check(group, g => g.MemberCount > 0 && !allowsMembers ? KafkaError.NonEmptyGroup : (short)0);
            error = error != 0 ? error
                : await ProposeAsync(new GroupCommand { Offsets = new OffsetCommits { Group = group, Offsets = { some } } });
            if (error != 0)
            {
                return error;
            }
        }

        return 0;
    }
}
