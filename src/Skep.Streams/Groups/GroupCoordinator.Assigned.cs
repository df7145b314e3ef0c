using Skep.Kafka;
using Skep.Streams.Groups.Assigned;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Groups;

/// <summary>The groups of the consumer protocol (KIP-848). A name has members of one protocol at a time.</summary>
internal sealed partial class GroupCoordinator
{
    private readonly Dictionary<string, LiveGroup> _assigned = [];

    public async Task<ConsumerGroupHeartbeatResponse> HeartbeatAsync(ConsumerGroupHeartbeatRequest request, GroupClient client)
    {
        LiveGroup? live;
        ConsumerGroupHeartbeatResponse response;
        lock (_gate)
        {
            if (!Leads())
            {
                return HeartbeatCheck.Error(KafkaError.NotCoordinator);
            }

            bool joins = request.MemberEpoch == HeartbeatCheck.JoinEpoch;
            live = FindAssigned(request.GroupId) ?? (joins ? TryTakeOver(request.GroupId) : null);
            if (live is null)
            {
                return joins
                    ? HeartbeatCheck.Error(
                        KafkaError.GroupIdNotFound,
                        $"group {request.GroupId} has members with group.protocol=classic: stop them all before you change the protocol")
                    : HeartbeatCheck.Error(KafkaError.UnknownMemberId, $"group {request.GroupId} has no member {request.MemberId}");
            }

            response = live.Group.Heartbeat(request, client, metadata(), Now);
        }

        short error = await StoreAsync(live);
        return error == 0 ? response : HeartbeatCheck.Error(error);
    }

    public DescribedConsumerGroup DescribeAssigned(string id)
    {
        lock (_gate)
        {
            if (!Leads())
            {
                return new() { GroupId = id, ErrorCode = KafkaError.NotCoordinator };
            }

            return FindAssigned(id) is { } live
                ? AssignedGroupView.Describe(live.Group, metadata())
                : new() { GroupId = id, ErrorCode = KafkaError.GroupIdNotFound, ErrorMessage = $"there is no consumer group '{id}'" };
        }
    }

    // Admin clients remove members of both protocols with LeaveGroup. Null for a classic group. The next tick stores the change.
    private LeaveGroupResponse? TryRemoveAssigned(LeaveGroupRequest request)
    {
        lock (_gate)
        {
            return !Leads() || FindAssigned(request.GroupId) is not { } live ? null : new()
            {
                Members = [.. request.Members.Select(member => new LeftMember
                {
                    MemberId = member.MemberId,
                    GroupInstanceId = member.GroupInstanceId,
                    ErrorCode = live.Group.Expel(member.MemberId, member.GroupInstanceId),
                })],
            };
        }
    }

    // Null if the name is unused, or belongs to a classic group.
    private LiveGroup? FindAssigned(string id)
    {
        if (_assigned.TryGetValue(id, out LiveGroup? live))
        {
            return live;
        }

        if (_groups.GetValueOrDefault(id) is { IsVacant: false }
            || table.Groups.GetValueOrDefault(id)?.State is not { IsAssigned: true } state)
        {
            return null;
        }

        live = _assigned[id] = new(AssignedGroup.From(state, Now));
        live.Group.Assign(metadata());
        return live;
    }

    private LiveGroup? TryTakeOver(string id)
    {
        ConsumerGroup classic = _groups.GetValueOrDefault(id) ?? Load(id);
        if (!classic.IsVacant)
        {
            return null;
        }

        _groups.Remove(id);
        return _assigned[id] = new(new(id, classic.Generation));
    }

    // The error for a classic member that wants to join; 0 if the name is free for it.
    private short ReleaseAssigned(string id)
    {
        switch (FindAssigned(id))
        {
            case { Group.MemberCount: > 0 }:
                return KafkaError.InconsistentProtocol;
            case { IsStored: false }:
                return KafkaError.CoordinatorLoadInProgress;
            default:
                _assigned.Remove(id);
                return 0;
        }
    }

    private void TickAssigned()
    {
        StreamsMetadata now = metadata();
        foreach (LiveGroup live in _assigned.Values.ToArray())
        {
            live.Group.Tick(now.Defaults.ConsumerSessionTimeout, Now);
            live.Group.Assign(now);
            if (live.Group.HasChanged && live.Storing.IsCompleted)
            {
                // A failure makes the next request load the group again.
                _ = StoreAsync(live);
            }
            else if (live is { Group.MemberCount: 0, IsStored: true })
            {
                _assigned.Remove(live.Group.Id);
            }
        }
    }

    // Returns when all changes up to now are in the log. One command is in flight at a time, so the log never has a change without those
    // before it: a partition's next owner without the removal of the last one, for example.
    private async Task<short> StoreAsync(LiveGroup live)
    {
        Task storing;
        bool mustRepeat;
        lock (_gate)
        {
            mustRepeat = !live.Storing.IsCompleted && live.Group.HasChanged;
            storing = StartStore(live);
        }

        await storing;
        if (mustRepeat)
        {
            lock (_gate)
            {
                storing = StartStore(live);
            }

            await storing;
        }

        return live.Error;
    }

    private Task StartStore(LiveGroup live)
    {
        if (live is { Error: 0, Storing.IsCompleted: true, Group.HasChanged: true })
        {
            live.Storing = ProposeChangeAsync(live, live.Group.TakeChange(WallMs));
        }

        return live.Storing;
    }

    private async Task ProposeChangeAsync(LiveGroup live, AssignedGroupChange change)
    {
        short error = await ProposeAsync(new GroupCommand { Assigned = change });
        lock (_gate)
        {
            if (error != 0 && live.Error == 0)
            {
                live.Error = error;
                _assigned.Remove(change.Group);
            }
        }
    }

    private void ResignAssigned()
    {
        foreach (LiveGroup live in _assigned.Values)
        {
            live.Error = KafkaError.NotCoordinator;
        }

        _assigned.Clear();
    }

    // A group, and how far the log has it.
    private sealed class LiveGroup(AssignedGroup group)
    {
        public AssignedGroup Group => group;

        public Task Storing { get; set; } = Task.CompletedTask;

        /// <summary>Why it was given up: it has changes that the log lacks, or another leader may have changed it.</summary>
        public short Error { get; set; }

        public bool IsStored => Storing.IsCompleted && !group.HasChanged;
    }
}
