using Skep.Kafka;
using Skep.Streams.Groups.Assigned;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Groups;

internal sealed partial class GroupCoordinator
{
    private const int MaxMetadataBytes = 4096;

    public async Task<OffsetCommitResponse> CommitAsync(OffsetCommitRequest request, short version)
    {
        const short FirstVersionWithIds = 10;
        short error = request.GroupId.Length == 0 ? KafkaError.InvalidGroupId
            : Check(request.GroupId, g => g.CheckCommit(request.MemberId, request.GroupInstanceId, request.GenerationId, Now));
        StreamsMetadata topics = metadata();
        var commits = new OffsetCommits { Group = request.GroupId };
        var response = new OffsetCommitResponse
        {
            Topics = [.. request.Topics.Select(t =>
            {
                Topic? topic = version < FirstVersionWithIds ? topics.Find(t.Name) : topics.Find(t.TopicId);
                return new CommittedTopic
                {
                    Name = t.Name,
                    TopicId = t.TopicId,
                    Partitions = [.. t.Partitions.Select(p => new CommittedPartition
                    {
                        Index = p.Index,
                        ErrorCode = error != 0 ? error : Take(commits, topic, p, version >= FirstVersionWithIds),
                    })],
                };
            })],
        };
        if (commits.Offsets.Count > 0
            && await ProposeAsync(new GroupCommand { Offsets = commits }) is var failed and not 0)
        {
            foreach (CommittedPartition partition in response.Topics.SelectMany(static t => t.Partitions))
            {
                partition.ErrorCode = failed;
            }
        }

        return response;
    }

    /// <summary>
    /// Proposes a transaction's offsets if their consumer is a current member. Both happen under the lock, so the offsets precede the next
    /// generation in the log, and the partitions' next owner waits for them.
    /// </summary>
    public Task<short> IfMemberAsync(TxnOffsetCommitRequest request, Func<Task<short>> propose)
    {
        lock (_gate)
        {
            short error = Check(
                request.GroupId, g => g.CheckTransactionalCommit(request.MemberId, request.GroupInstanceId, request.GenerationId));
            return error == 0 ? propose() : Task.FromResult(error);
        }
    }

    /// <summary>Returns when this manager has every offset that was committed before the call, even if it was deposed.</summary>
    public Task CatchUpAsync() => _log?.Term() is null ? Task.CompletedTask : _log.ReadIndex();

    public OffsetFetchResponse Fetch(OffsetFetchRequest request, short version)
    {
        const short FirstVersionWithGroups = 8;
        const short FirstVersionWithIds = 10;
        short error;
        lock (_gate)
        {
            error = Leads() ? (short)0 : KafkaError.NotCoordinator;
        }

        StreamsMetadata topics = metadata();
        if (version < FirstVersionWithGroups)
        {
            OffsetGroupTopic[] found = Offsets(
                topics,
                request.GroupId,
                request.Topics?.Select(t => (topics.Find(t.Name), t.Name, default(Guid), t.Partitions)),
                request.RequireStable,
                error);
            return new OffsetFetchResponse
            {
                ErrorCode = error,
                Topics = [.. found.Select(static t => new OffsetTopic
                {
                    Name = t.Name,
                    Partitions = [.. t.Partitions.Select(static p => new OffsetPartition
                    {
                        Index = p.Index,
                        Offset = p.Offset,
                        LeaderEpoch = p.LeaderEpoch,
                        Metadata = p.Metadata,
                        ErrorCode = p.ErrorCode,
                    })],
                })],
            };
        }

        return new OffsetFetchResponse
        {
            Groups = [.. request.Groups.Select(g => new OffsetGroup
            {
                GroupId = g.GroupId,
                ErrorCode = error != 0 || g is not { MemberId: not null, MemberEpoch: >= 0 } ? error : CheckFetch(g),
                Topics = Offsets(
                    topics,
                    g.GroupId,
                    g.Topics?.Select(t => (version < FirstVersionWithIds ? topics.Find(t.Name) : topics.Find(t.TopicId), t.Name,
                        t.TopicId, t.Partitions)),
                    request.RequireStable,
                    error),
            })],
        };
    }

    /// <summary>Deletes offsets, except those of topics that the group's members subscribe to.</summary>
    /// <param name="mayRead">Whether the client may read a topic.</param>
    public async Task<OffsetDeleteResponse> DeleteAsync(OffsetDeleteRequest request, Func<string, bool> mayRead)
    {
        HashSet<string>? subscribed = null;
        short error = !table.Groups.ContainsKey(request.GroupId) ? KafkaError.GroupIdNotFound
            : Check(request.GroupId, g => (subscribed = g.SubscribedTopics) is null ? KafkaError.NonEmptyGroup : (short)0);
        var response = new OffsetDeleteResponse { ErrorCode = error };

        // A command without partitions would delete the offsets of all.
        foreach (OffsetDeleteTopic topic in error == 0 ? request.Topics.Where(static t => t.Partitions.Length > 0) : [])
        {
            Topic? known = metadata().Find(topic.Name);
            short result = !mayRead(topic.Name) ? KafkaError.TopicAuthorizationFailed
                : known is null ? KafkaError.UnknownTopicOrPartition
                : subscribed!.Contains(topic.Name) ? KafkaError.GroupSubscribedToTopic
                : (short)0;
            if (result == 0)
            {
                var deleted = new DeletedOffsets { Group = request.GroupId, Topic = Wire.Bytes(known!.Id) };
                deleted.Indexes.AddRange(topic.Partitions.Select(static p => p.Index));
                result = await ProposeAsync(new GroupCommand { DeleteOffsets = deleted });
            }

            response.Topics =
            [
                .. response.Topics ?? [],
                new OffsetDeletedTopic
                {
                    Name = topic.Name,
                    Partitions = [.. topic.Partitions.Select(
                        p => new OffsetDeletedPartition { Index = p.Index, ErrorCode = result })],
                },
            ];
        }

        return response;
    }

    /// <summary>Deletes the offsets of a deleted topic in all groups.</summary>
    public Task ForgetAsync(Guid topic) =>
        ProposeAsync(new GroupCommand { DeleteOffsets = new DeletedOffsets { Topic = Wire.Bytes(topic) } });

    /// <summary>Adds an offset to a command, or returns why it is invalid.</summary>
    public short Take(OffsetCommits commits, Topic? topic, CommitPartition partition, bool isById)
    {
        if (topic is null || partition.Index < 0 || partition.Index >= topic.Partitions.Length)
        {
            return topic is null && isById ? KafkaError.UnknownTopicId : KafkaError.UnknownTopicOrPartition;
        }

        if (partition.Metadata?.Length > MaxMetadataBytes)
        {
            return KafkaError.OffsetMetadataTooLarge;
        }

        commits.Offsets.Add(new CommittedOffset
        {
            Topic = Wire.Bytes(topic.Id),
            Index = partition.Index,
            Offset = partition.Offset,
            LeaderEpoch = partition.LeaderEpoch,
            Metadata = partition.Metadata ?? "",
            TimeMs = WallMs,
        });
        return 0;
    }

    private short CheckFetch(OffsetsGroup request) => Check(
        request.GroupId,
        group => (group as AssignedGroup)?.CheckEpoch(request.MemberId!, request.MemberEpoch) ?? 0);

    // Without a list of topics, all that the group has committed.
    private OffsetGroupTopic[] Offsets(
        StreamsMetadata topics,
        string id,
        IEnumerable<(Topic? Topic, string Name, Guid Id, int[] Partitions)>? requested,
        bool requireStable,
        short error)
    {
        CoordinatorState state = table.Current;
        StoredGroup group = state.Groups.GetValueOrDefault(id, StoredGroup.New);
        HashSet<PartitionId> unstable =
            requireStable ? [.. state.Transactions.PendingOffsets(id).Select(static o => new PartitionId(Wire.Id(o.Topic), o.Index))] : [];
        requested ??= group.Offsets.Keys.GroupBy(static p => p.Topic).Where(t => topics.Find(t.Key) is not null)
            .Select(t => (topics.Find(t.Key), topics.Find(t.Key)!.Name, t.Key, t.Select(static p => p.Index).Order().ToArray()));
        return [.. requested.Select(a => new OffsetGroupTopic
        {
            Name = a.Name,
            TopicId = a.Id,
            Partitions = [.. a.Partitions.Select(index =>
            {
                var partition = new PartitionId(a.Topic?.Id ?? default, index);
                CommittedOffset? committed = unstable.Contains(partition) ? null : group.Offsets.GetValueOrDefault(partition);
                return new OffsetGroupPartition
                {
                    Index = index,
                    Offset = committed?.Offset ?? -1,
                    LeaderEpoch = committed?.LeaderEpoch ?? -1,
                    Metadata = committed?.Metadata ?? "",
                    ErrorCode = error == 0 && unstable.Contains(partition) ? KafkaError.UnstableOffsetCommit : error,
                };
            })],
        })];
    }
}
