using Google.Protobuf;
using Skep.Kafka;
using Skep.Raft;
using Skep.Streams.Groups.Assigned;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Groups;

/// <summary>
/// Coordinates all consumer groups on the leading manager. Members, assignments and offsets are in the managers' log, so another leader
/// continues with them.
/// </summary>
/// <param name="table">The groups in the log.</param>
internal sealed partial class GroupCoordinator(GroupTable table, Func<StreamsMetadata> metadata, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ConsumerGroup> _groups = [];
    private readonly long _start = time.GetTimestamp();
    private CoordinatorLog? _log;
    private ulong _term;

    private TimeSpan Now => time.GetElapsedTime(_start);

    private long WallMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Begins to coordinate whenever this manager leads.</summary>
    public void Begin(CoordinatorLog log) => _log = log;

    /// <summary>Expires sessions and rebalances. Call it several times per second.</summary>
    public void Tick()
    {
        lock (_gate)
        {
            if (!Leads())
            {
                return;
            }

            foreach (ConsumerGroup group in _groups.Values.ToArray())
            {
                group.Tick(Now);
                Store(group);
                if (group.IsUnused)
                {
                    _groups.Remove(group.Id);
                }
            }

            TickAssigned();
        }
    }

    /// <summary>Deletes the groups and offsets that have been unused for offsets.retention.minutes.</summary>
    public async Task ExpireAsync()
    {
        foreach (string id in table.Groups.Keys)
        {
            GroupCommand[] expired;
            lock (_gate)
            {
                expired = Leads() && table.Groups.TryGetValue(id, out StoredGroup? stored)
                    ? OffsetExpiry.Of(stored, Peek(id), metadata(), WallMs)
                    : [];
            }

            foreach (GroupCommand command in expired)
            {
                // What fails here expires at the next check.
                await (command.CommandCase == GroupCommand.CommandOneofCase.Delete ? DeleteAsync(id) : ProposeAsync(command));
            }
        }
    }

    public Task<JoinGroupResponse> JoinAsync(JoinGroupRequest request, short version, string clientId, string clientHost)
    {
        var respond = new TaskCompletionSource<JoinGroupResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            short error = Leads() ? ReleaseAssigned(request.GroupId) : KafkaError.NotCoordinator;
            if (error != 0)
            {
                return Task.FromResult(new JoinGroupResponse { ErrorCode = error });
            }

            ConsumerGroup group = Get(request.GroupId);
            string newId = $"{(request.GroupInstanceId is { Length: > 0 } instance ? instance : clientId)}-{Guid.NewGuid()}";
            group.Join(request, version, (clientId, clientHost), newId, metadata().Defaults, Now, r => respond.TrySetResult(r));
            Store(group);
        }

        return respond.Task;
    }

    public Task<SyncGroupResponse> SyncAsync(SyncGroupRequest request)
    {
        var respond = new TaskCompletionSource<SyncGroupResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (!Leads())
            {
                return Task.FromResult(new SyncGroupResponse { ErrorCode = KafkaError.NotCoordinator });
            }

            ConsumerGroup group = Get(request.GroupId);
            group.Sync(request, Now, r => respond.TrySetResult(r));
            Store(group);
        }

        return respond.Task;
    }

    public HeartbeatResponse Heartbeat(HeartbeatRequest request) => new()
    {
        ErrorCode = With(request.GroupId, g => g.Heartbeat(request.MemberId, request.GroupInstanceId, request.GenerationId, Now)),
    };

    public LeaveGroupResponse Leave(LeaveGroupRequest request, short version)
    {
        const short FirstVersionWithMembers = 3;
        if (version < FirstVersionWithMembers)
        {
            return new LeaveGroupResponse { ErrorCode = With(request.GroupId, g => g.Leave(request.MemberId, null, Now)) };
        }

        if (TryRemoveAssigned(request) is { } removed)
        {
            return removed;
        }

        var response = new LeaveGroupResponse();
        response.ErrorCode = With(request.GroupId, group =>
        {
            response.Members = [.. request.Members.Select(m => new LeftMember
            {
                MemberId = m.MemberId,
                GroupInstanceId = m.GroupInstanceId,
                ErrorCode = group.Leave(m.MemberId, m.GroupInstanceId, Now),
            })];
            return 0;
        });
        return response;
    }

    public ListGroupsResponse List(ListGroupsRequest request)
    {
        lock (_gate)
        {
            if (!Leads())
            {
                return new ListGroupsResponse { ErrorCode = KafkaError.NotCoordinator };
            }

            IEnumerable<ListedGroup> all =
                from id in table.Groups.Keys.Union(_groups.Keys).Union(_assigned.Keys).Where(Exists).Order(StringComparer.Ordinal)
                let known = Peek(id)
                select new ListedGroup
                {
                    GroupId = id,
                    ProtocolType = (known as ConsumerGroup)?.ProtocolType ?? Subscription.ProtocolType,
                    State = known.StateName,
                    Type = known is ConsumerGroup ? "classic" : "consumer",
                };
            return new() { Groups = [.. all.Where(g => IsWanted(request.StatesFilter, g.State) && IsWanted(request.TypesFilter, g.Type))] };
        }
    }

    public DescribeGroupsResponse Describe(DescribeGroupsRequest request, short version)
    {
        lock (_gate)
        {
            return new DescribeGroupsResponse { Groups = Array.ConvertAll(request.Groups, id => Describe(id, version)) };
        }
    }

    public async Task<DeleteGroupsResponse> DeleteAsync(DeleteGroupsRequest request)
    {
        var results = new List<DeletedGroup>();
        foreach (string id in request.Groups)
        {
            short error = !table.Groups.ContainsKey(id) ? KafkaError.GroupIdNotFound
                : Check(id, static g => g.MemberCount > 0 ? KafkaError.NonEmptyGroup : (short)0);
            results.Add(new DeletedGroup
            {
                GroupId = id,
                ErrorCode = error != 0 ? error : await DeleteAsync(id),
            });
        }

        return new DeleteGroupsResponse { Results = [.. results] };
    }

    private static DescribedGroup Describe(ConsumerGroup group) => new()
    {
        GroupId = group.Id,
        State = group.Phase.ToString(),
        ProtocolType = group.ProtocolType,
        Protocol = group.Protocol,
        ErrorMessage = group.Missing.Any()
            ? $"the rebalance waits for {string.Join(", ", group.Missing.Select(static m => m.State.Id).Take(10))}"
            : null,
        Members = [.. group.Members.Select(m => new DescribedMember
        {
            MemberId = m.State.Id,
            GroupInstanceId = m.IsStatic ? m.State.Instance : null,
            ClientId = m.State.ClientId,
            ClientHost = m.State.ClientHost,
            Metadata = group.Phase == GroupPhase.Stable ? m.MetadataOf(group.Protocol).Memory : default,
            Assignment = group.Phase == GroupPhase.Stable ? m.State.Assignment.Memory : default,
        })],
    };

    // An empty filter matches all.
    private static bool IsWanted(string[]? filter, string value) =>
        filter is not { Length: > 0 } || filter.Contains(value, StringComparer.OrdinalIgnoreCase);

    private DescribedGroup Describe(string id, short version)
    {
        const short FirstVersionWithNotFound = 6;
        if (!Leads())
        {
            return new() { GroupId = id, State = "Dead", ErrorCode = KafkaError.NotCoordinator };
        }

        if (!Exists(id))
        {
            short error = version >= FirstVersionWithNotFound ? KafkaError.GroupIdNotFound : (short)0;
            return new() { GroupId = id, State = "Dead", ErrorCode = error, ErrorMessage = $"there is no group '{id}'" };
        }

        return FindAssigned(id) is { } live ? AssignedGroupView.DescribeAsClassic(live.Group, metadata()) : Describe(Get(id));
    }

    private bool Exists(string id) =>
        table.Groups.ContainsKey(id) || _assigned.ContainsKey(id) || _groups.GetValueOrDefault(id) is { IsUnused: false };

    // The group of either protocol. A classic one that is not in memory stays out of it.
    private IGroup Peek(string id) => (IGroup?)FindAssigned(id)?.Group ?? _groups.GetValueOrDefault(id) ?? Load(id);

    private short Check(string id, Func<IGroup, short> check)
    {
        lock (_gate)
        {
            return Leads() ? check(Peek(id)) : KafkaError.NotCoordinator;
        }
    }

    private short With(string id, Func<ConsumerGroup, short> action)
    {
        lock (_gate)
        {
            if (!Leads())
            {
                return KafkaError.NotCoordinator;
            }

            ConsumerGroup group = Get(id);
            short result = action(group);
            Store(group);
            return result;
        }
    }

    private ConsumerGroup Get(string id)
    {
        if (!_groups.TryGetValue(id, out ConsumerGroup? group))
        {
            _groups[id] = group = Load(id);
        }

        return group;
    }

    private ConsumerGroup Load(string id) =>
        table.Groups.GetValueOrDefault(id)?.State is { } state ? ConsumerGroup.From(state, Now) : new ConsumerGroup(id);

    // The previous leader may have changed groups since this manager last led.
    private bool Leads()
    {
        ulong? term = _log?.Term();
        if (term == _term)
        {
            return true;
        }

        foreach (ConsumerGroup group in _groups.Values)
        {
            group.Resign();
        }

        _groups.Clear();
        ResignAssigned();
        if (term is null)
        {
            return false;
        }

        _term = term.Value;
        foreach ((string id, StoredGroup group) in table.Groups)
        {
            if (group.State is { Members.Count: > 0 })
            {
                Get(id);
            }
            else if (group.State is { AssignedMembers.Count: > 0 })
            {
                FindAssigned(id);
            }
        }

        return true;
    }

    private void Store(ConsumerGroup group)
    {
        if (group.MustStore)
        {
            group.TakeStore();
            _ = StoreAsync(group, group.ToState(WallMs));
        }
    }

    private async Task StoreAsync(ConsumerGroup group, GroupState state)
    {
        short error = await ProposeAsync(new GroupCommand { Group = state });
        lock (_gate)
        {
            group.Stored(state.Generation, error);
        }
    }

    private async Task<short> DeleteAsync(string id)
    {
        lock (_gate)
        {
            _groups.Remove(id);
            _assigned.Remove(id, out LiveGroup? live);
            live?.Error = KafkaError.CoordinatorLoadInProgress;
        }

        return await ProposeAsync(new GroupCommand { Delete = id });
    }

    private async Task<short> ProposeAsync(GroupCommand command)
    {
        try
        {
            await _log!.Append(command.ToByteArray(), _term);
            return 0;
        }
        catch (Exception e) when (e is NotLeaderException or ProposalLostException or ObjectDisposedException)
        {
            return KafkaError.NotCoordinator;
        }
        catch (LogFullException)
        {
            return KafkaError.CoordinatorNotAvailable;
        }
    }
}
