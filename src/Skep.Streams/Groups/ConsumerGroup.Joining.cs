using Google.Protobuf;
using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Groups;

internal sealed partial class ConsumerGroup
{
    private const int FirstVersionWithIds = 4;
    private const int FirstVersionToSkipAssignment = 9;

    /// <summary>Handles JoinGroup. The response is sent when all members have joined.</summary>
    /// <param name="version">The version of the request.</param>
    /// <param name="client">The client's own name and its address.</param>
    /// <param name="newId">The id for a new member.</param>
    /// <param name="defaults">Has the bounds of the session timeout.</param>
    /// <param name="respond">Called once with the response.</param>
    public void Join(
        JoinGroupRequest request, short version, (string Id, string Host) client, string newId, ClusterDefaults defaults, TimeSpan now,
        Action<JoinGroupResponse> respond)
    {
        var protocols = request.Protocols.Select(
            static p => new GroupProtocol { Name = p.Name, Metadata = ByteString.CopyFrom(p.Metadata.Span) }).ToList();
        Member? known = request.MemberId.Length > 0 ? _members.GetValueOrDefault(request.MemberId) : WithInstance(request.GroupInstanceId);
        short error = Refusal(request, known, defaults);
        if (error != 0)
        {
            respond(new JoinGroupResponse { ErrorCode = error, MemberId = request.MemberId });
            return;
        }

        if (known is null && request.MemberId.Length == 0 && request.GroupInstanceId is null && version >= FirstVersionWithIds)
        {
            // This way a lost response leaves no member that the others would wait for.
            _expected[newId] = now + TimeSpan.FromMilliseconds(request.SessionTimeoutMs);
            respond(new JoinGroupResponse { ErrorCode = KafkaError.MemberIdRequired, MemberId = newId });
            return;
        }

        _expected.Remove(request.MemberId);
        var state = new GroupMember
        {
            Id = request.MemberId.Length > 0 ? request.MemberId : newId,
            Instance = request.GroupInstanceId ?? "",
            ClientId = client.Id,
            ClientHost = client.Host,
            SessionTimeoutMs = request.SessionTimeoutMs,
            RebalanceTimeoutMs = request.RebalanceTimeoutMs > 0 ? request.RebalanceTimeoutMs : request.SessionTimeoutMs,
            Protocols = { protocols },
            Assignment = known?.State.Assignment ?? ByteString.Empty,
        };
        if (known is not null && known.State.Id != state.Id)
        {
            Replace(known, state, version, now, respond);
            return;
        }

        bool isUnchanged = known?.HasSame(protocols) == true;
        bool isLeader = state.Id == Leader;
        Member member = known ?? new Member(state, now);
        (member.State, member.Heard) = (state, now);
        _members[state.Id] = member;
        RespondToJoin(member, new JoinGroupResponse { ErrorCode = KafkaError.UnknownMemberId }); // it rejoined on another connection
        member.Joining = respond;
        if (isUnchanged && (Phase == GroupPhase.CompletingRebalance || (Phase == GroupPhase.Stable && !isLeader)))
        {
            RespondToJoin(member, Joined(member));
            return;
        }

        ProtocolType = request.ProtocolType;
        if (Phase != GroupPhase.PreparingRebalance)
        {
            BeginRound(now);
        }
        else if (known is null)
        {
            _waitsUntil = Shorter(now + FirstWait, _longestWait);
        }

        EndRound(now);
    }

    private short Refusal(JoinGroupRequest request, Member? known, ClusterDefaults defaults) =>
        request.GroupId.Length == 0 ? KafkaError.InvalidGroupId
        : request.SessionTimeoutMs < defaults.MinSessionTimeoutMs || request.SessionTimeoutMs > defaults.MaxSessionTimeoutMs
            ? KafkaError.InvalidSessionTimeout
        : request.ProtocolType.Length == 0 || request.Protocols.Length == 0 || !Agrees(request, known) ? KafkaError.InconsistentProtocol
        : request.MemberId.Length > 0 && WithInstance(request.GroupInstanceId) is { } holder && holder.State.Id != request.MemberId
            ? KafkaError.FencedInstanceId
        : request.MemberId.Length > 0 && known is null && !_expected.ContainsKey(request.MemberId) ? KafkaError.UnknownMemberId
        : known is null && !_expected.ContainsKey(request.MemberId) && _members.Count + _expected.Count >= MaxMembers
            ? KafkaError.GroupMaxSizeReached
        : (short)0;

    // There must be a protocol that all members list.
    private bool Agrees(JoinGroupRequest request, Member? known)
    {
        Member[] others = [.. _members.Values.Where(m => m != known)];
        return others.Length == 0 || (request.ProtocolType == ProtocolType
            && request.Protocols.Any(p => others.All(m => m.State.Protocols.Any(q => q.Name == p.Name))));
    }

    // A static member has restarted. It keeps its partitions without a rebalance, unless its topics or the group's protocol change.
    private void Replace(Member member, GroupMember state, short version, TimeSpan now, Action<JoinGroupResponse> respond)
    {
        string former = member.State.Id;
        bool isLeader = Leader == former;
        bool hasOtherTopics = ProtocolType == Subscription.ProtocolType && Subscription.TopicsOf([member.State]) is { } before
            && Subscription.TopicsOf([state]) is { } after && !before.SetEquals(after);
        RespondToJoin(member, new JoinGroupResponse { ErrorCode = KafkaError.FencedInstanceId });
        Respond(member, KafkaError.FencedInstanceId);
        _members.Remove(former);
        (member.State, member.Heard, member.Joining) = (state, now, respond);
        _members[state.Id] = member;
        Leader = isLeader ? state.Id : Leader;
        if (Phase == GroupPhase.Stable && !hasOtherTopics && Vote() == Protocol)
        {
            MustStore = true;
            JoinGroupResponse response = Joined(member);
            if (isLeader && version >= FirstVersionToSkipAssignment)
            {
                response.SkipAssignment = true;
            }
            else if (isLeader)
            {
                // It would compute a new assignment if it knew that it is the leader.
                (response.Leader, response.Members) = (former, []);
            }

            RespondToJoin(member, response);
            return;
        }

        if (Phase != GroupPhase.PreparingRebalance)
        {
            BeginRound(now);
        }

        EndRound(now);
    }

    private TimeSpan MaxRebalanceTime => TimeSpan.FromMilliseconds(_members.Values.Max(static m => m.State.RebalanceTimeoutMs));

    private void BeginRound(TimeSpan now)
    {
        bool isFirst = Phase == GroupPhase.Empty;
        Phase = GroupPhase.PreparingRebalance;
        _roundEnds = now + MaxRebalanceTime;
        _longestWait = now + MaxFirstWait;
        _waitsUntil = isFirst ? now + FirstWait : now;
        foreach (Member member in _members.Values)
        {
            Respond(member, KafkaError.RebalanceInProgress);
        }
    }

    private void EndRound(TimeSpan now)
    {
        if (Phase != GroupPhase.PreparingRebalance || now < _waitsUntil || (now < _roundEnds && Missing.Any()))
        {
            return;
        }

        foreach (Member missing in Missing.Where(static m => !m.IsStatic).ToArray())
        {
            _members.Remove(missing.State.Id);
        }

        Generation++;
        if (_members.Count == 0)
        {
            (Phase, Leader, Protocol, MustStore) = (GroupPhase.Empty, "", "", true);
            return;
        }

        Phase = GroupPhase.CompletingRebalance;
        Protocol = Vote();
        Leader = _members.TryGetValue(Leader, out Member? leader) && leader.Joining is not null
            ? Leader
            : _members.Values.OrderBy(static m => m.Joining is null).First().State.Id;
        _roundEnds = now + MaxRebalanceTime;
        foreach (Member member in _members.Values.Where(static m => m.Joining is not null).ToArray())
        {
            member.Heard = now;
            RespondToJoin(member, Joined(member));
        }
    }

    // Each member votes for the first on its list that all have.
    private string Vote()
    {
        string[] common = [.. _members.Values.First().State.Protocols.Select(static p => p.Name)
            .Where(name => _members.Values.All(m => m.State.Protocols.Any(p => p.Name == name)))];
        return _members.Values.Select(m => m.State.Protocols.First(p => common.Contains(p.Name)).Name)
            .CountBy(static name => name).OrderByDescending(static v => v.Value).ThenBy(
                static v => v.Key, StringComparer.Ordinal).First().Key;
    }

    private JoinGroupResponse Joined(Member member) => new()
    {
        GenerationId = Generation,
        ProtocolType = ProtocolType,
        ProtocolName = Protocol,
        Leader = Leader,
        MemberId = member.State.Id,
        Members = member.State.Id != Leader ? [] : [.. _members.Values.Select(m => new JoinedMember
        {
            MemberId = m.State.Id,
            GroupInstanceId = m.IsStatic ? m.State.Instance : null,
            Metadata = m.MetadataOf(Protocol).Memory,
        })],
    };

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
