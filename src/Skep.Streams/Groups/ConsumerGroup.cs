using Google.Protobuf;
using Skep.Kafka;
using Skep.V1;

namespace Skep.Streams.Groups;

/// <summary>The state of a group, with Kafka's names.</summary>
internal enum GroupPhase
{
    /// <summary>It has no members.</summary>
    Empty,

    /// <summary>A rebalance waits for all members to join again.</summary>
    PreparingRebalance,

    /// <summary>The members wait for the assignment of their leader.</summary>
    CompletingRebalance,

    /// <summary>All members have their assignments.</summary>
    Stable,
}

/// <summary>
/// A consumer group as its coordinator sees it, by Kafka's classic protocol: the members join, their leader assigns the partitions, and the
/// group distributes the assignments. It has no clock and does no I/O; its owner stores <see cref="ToState"/> before an assignment counts.
/// </summary>
internal sealed partial class ConsumerGroup(string id) : IGroup
{
    private const int MaxMembers = 10_000;

    // The first members of a group usually start together, and each late one would cause a rebalance.
    private static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxFirstWait = TimeSpan.FromSeconds(3);

    private readonly Dictionary<string, Member> _members = [];

    // Ids that were given to clients, which join with them next.
    private readonly Dictionary<string, TimeSpan> _expected = [];

    // When the members must have joined, and after that when their leader must have assigned the partitions.
    private TimeSpan _roundEnds;
    private TimeSpan _waitsUntil;
    private TimeSpan _longestWait;

    public string Id => id;

    public GroupPhase Phase { get; private set; }

    public int Generation { get; private set; }

    public string ProtocolType { get; private set; } = "";

    public string Protocol { get; private set; } = "";

    public string Leader { get; private set; } = "";

    public IReadOnlyCollection<Member> Members => _members.Values;

    public int MemberCount => _members.Count;

    public string StateName => Phase.ToString();

    public bool IsStable => Phase == GroupPhase.Stable;

    /// <summary>Whether it has no member, and none is about to join.</summary>
    public bool IsVacant => _members.Count == 0 && _expected.Count == 0;

    /// <summary>Whether it has never had a member either: it was only looked up.</summary>
    public bool IsUnused => Generation == 0 && IsVacant;

    /// <summary>The topics that its members subscribe to; null if they are not consumers, so that this is unknown.</summary>
    public HashSet<string>? SubscribedTopics => _members.Count > 0 && ProtocolType != Subscription.ProtocolType
        ? null
        : Subscription.TopicsOf(_members.Values.Select(static m => m.State));

    /// <summary>The members that a rebalance waits for.</summary>
    public IEnumerable<Member> Missing => Phase == GroupPhase.PreparingRebalance ? _members.Values.Where(static m => m.Joining is null)
        : [];

    /// <summary>Whether the state has changed in a way that must be stored; <see cref="Stored"/> confirms that it was.</summary>
    public bool MustStore { get; private set; }

    /// <summary>Restores a group that another coordinator stored. The members' session timeouts restart.</summary>
    public static ConsumerGroup From(GroupState state, TimeSpan now)
    {
        var group = new ConsumerGroup(state.Id)
        {
            Phase = state.Members.Count == 0 ? GroupPhase.Empty : GroupPhase.Stable,
            Generation = state.Generation,
            ProtocolType = state.ProtocolType,
            Protocol = state.Protocol,
            Leader = state.Leader,
        };
        foreach (GroupMember member in state.Members)
        {
            group._members[member.Id] = new Member(member.Clone(), now);
        }

        return group;
    }

    public GroupState ToState(long wallMs) => new()
    {
        Id = id,
        Generation = Generation,
        ProtocolType = ProtocolType,
        Protocol = Protocol,
        Leader = Leader,
        Members = { _members.Values.Select(static m => m.State) },
        EmptySinceMs = _members.Count == 0 ? wallMs : 0,
    };

    /// <summary>The state is stored: members that wait get their assignments.</summary>
    /// <param name="generation">The generation that was stored.</param>
    /// <param name="error">Why it could not be stored; 0 if it was.</param>
    public void Stored(int generation, short error = 0)
    {
        if (generation != Generation || Phase != GroupPhase.CompletingRebalance)
        {
            return;
        }

        Phase = error == 0 ? GroupPhase.Stable : Phase;
        foreach (Member member in _members.Values)
        {
            Respond(member, error);
        }
    }

    /// <summary>Renews a member's session.</summary>
    /// <returns>0, or why the member must join again.</returns>
    public short Heartbeat(string memberId, string? instance, int generation, TimeSpan now)
    {
        if (Check(memberId, instance, generation, out Member? member) is var error and not 0)
        {
            return error;
        }

        member!.Heard = now;
        return Phase == GroupPhase.PreparingRebalance ? KafkaError.RebalanceInProgress : (short)0;
    }

    public short CheckCommit(string memberId, string? instance, int generation, TimeSpan now)
    {
        if (generation < 0 && memberId.Length == 0)
        {
            return _members.Count == 0 ? (short)0 : KafkaError.UnknownMemberId;
        }

        if (Check(memberId, instance, generation, out Member? member) is var error and not 0)
        {
            return error;
        }

        member!.Heard = now;
        return Phase == GroupPhase.CompletingRebalance ? KafkaError.RebalanceInProgress : (short)0;
    }

    public short CheckTransactionalCommit(string memberId, string? instance, int generation) =>
        generation < 0 && memberId.Length == 0 ? (short)0 : Check(memberId, instance, generation, out _);

    /// <summary>Handles SyncGroup: a member waits for its assignment, and the leader supplies all of them.</summary>
    public void Sync(SyncGroupRequest request, TimeSpan now, Action<SyncGroupResponse> respond)
    {
        short error = Check(request.MemberId, request.GroupInstanceId, request.GenerationId, out Member? member);
        error = error != 0 ? error
            : Phase == GroupPhase.PreparingRebalance ? KafkaError.RebalanceInProgress
            : (request.ProtocolType ?? ProtocolType) != ProtocolType || (request.ProtocolName ?? Protocol) != Protocol
                ? KafkaError.InconsistentProtocol
            : (short)0;
        if (error != 0)
        {
            respond(new SyncGroupResponse { ErrorCode = error });
            return;
        }

        member!.Heard = now;
        Respond(member, KafkaError.RebalanceInProgress); // it retried on another connection
        member.Syncing = respond;
        if (Phase == GroupPhase.Stable)
        {
            Respond(member, 0);
        }
        else if (member.State.Id == Leader)
        {
            foreach (Member each in _members.Values)
            {
                ReadOnlyMemory<byte> assignment = request.Assignments.FirstOrDefault(a => a.MemberId == each.State.Id)?.Assignment
                    ?? default;
                each.State.Assignment = ByteString.CopyFrom(assignment.Span);
            }

            MustStore = true;
        }
    }

    /// <summary>A member leaves.</summary>
    /// <returns>0, or why it cannot.</returns>
    public short Leave(string memberId, string? instance, TimeSpan now)
    {
        Member? member = memberId.Length > 0 ? _members.GetValueOrDefault(memberId) : WithInstance(instance);
        if (member is null)
        {
            return _expected.Remove(memberId) ? (short)0
                : WithInstance(instance) is null ? KafkaError.UnknownMemberId : KafkaError.FencedInstanceId;
        }

        if (instance is not null && member.State.Instance != instance)
        {
            return KafkaError.FencedInstanceId;
        }

        Remove(member, now);
        return 0;
    }

    /// <summary>Removes members that are silent, and ends a rebalance that has waited long enough.</summary>
    public void Tick(TimeSpan now)
    {
        // Members that wait for the others send no heartbeats.
        foreach (Member waiting in _members.Values.Where(static m => m.Joining is not null || m.Syncing is not null))
        {
            waiting.Heard = now;
        }

        // The leader is alive, but sends no assignment.
        if (Phase == GroupPhase.CompletingRebalance && now > _roundEnds && _members.GetValueOrDefault(Leader) is { Syncing: null } idle)
        {
            Remove(idle, now);
        }

        foreach (Member silent in _members.Values.Where(m => m.IsSilent(now)).ToArray())
        {
            Remove(silent, now);
        }

        foreach (string late in _expected.Where(e => e.Value < now).Select(static e => e.Key).ToArray())
        {
            _expected.Remove(late);
        }

        EndRound(now);
    }

    /// <summary>Fails all waiting requests, because another manager is now the coordinator.</summary>
    public void Resign()
    {
        foreach (Member member in _members.Values)
        {
            RespondToJoin(member, new JoinGroupResponse { ErrorCode = KafkaError.NotCoordinator });
            Respond(member, KafkaError.NotCoordinator);
        }
    }

    /// <summary>Marks the pending state as being stored.</summary>
    public void TakeStore() => MustStore = false;

    private short Check(string memberId, string? instance, int generation, out Member? member)
    {
        member = null;
        if (instance is not null && WithInstance(instance) is { } holder && holder.State.Id != memberId)
        {
            return KafkaError.FencedInstanceId;
        }

        return !_members.TryGetValue(memberId, out member) ? KafkaError.UnknownMemberId
            : generation != Generation ? KafkaError.IllegalGeneration
            : (short)0;
    }

    private Member? WithInstance(string? instance) =>
        string.IsNullOrEmpty(instance) ? null : _members.Values.FirstOrDefault(m => m.State.Instance == instance);

    private void Remove(Member member, TimeSpan now)
    {
        _members.Remove(member.State.Id);
        RespondToJoin(member, new JoinGroupResponse { ErrorCode = KafkaError.UnknownMemberId });
        Respond(member, KafkaError.UnknownMemberId);
        if (_members.Count == 0)
        {
            (Phase, Leader, Protocol, MustStore) = (GroupPhase.Empty, "", "", true);
            Generation++;
        }
        else if (Phase != GroupPhase.PreparingRebalance)
        {
            BeginRound(now);
        }
        else
        {
            EndRound(now);
        }
    }

    private void Respond(Member member, short error)
    {
        Action<SyncGroupResponse>? respond = member.Syncing;
        member.Syncing = null;
        respond?.Invoke(new SyncGroupResponse
        {
            ErrorCode = error,
            ProtocolType = ProtocolType,
            ProtocolName = Protocol,
            Assignment = error == 0 ? member.State.Assignment.Memory : default,
        });
    }

    private static void RespondToJoin(Member member, JoinGroupResponse response)
    {
        Action<JoinGroupResponse>? respond = member.Joining;
        member.Joining = null;
        respond?.Invoke(response);
    }
}
