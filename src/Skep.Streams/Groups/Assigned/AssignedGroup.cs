using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Groups.Assigned;

/// <summary>
/// A consumer group whose coordinator assigns the partitions (KIP-848). A partition moves in two steps: its owner is told to give it up,
/// and the next one gets it after that is confirmed, or the owner is removed. The group has no clock and does no I/O. Its coordinator
/// stores <see cref="TakeChange"/> before it responds to a heartbeat.
/// </summary>
internal sealed partial class AssignedGroup(string id, int epoch) : IGroup
{
    private readonly Dictionary<string, AssignedMember> _members = [];
    private readonly Subscriptions _subscriptions = new();

    // The partitions that a member has, or has yet to give up.
    private readonly HashSet<PartitionId> _owned = [];

    // The members that have changed or left since the last change was taken.
    private readonly HashSet<string> _changed = [];
    private bool _needsAssignment = true;

    public string Id => id;

    /// <summary>Rises when the members, their subscriptions or their target assignments change.</summary>
    public int Epoch { get; private set; } = epoch;

    public IReadOnlyCollection<AssignedMember> Members => _members.Values;

    public int MemberCount => _members.Count;

    /// <summary>The one that most members ask for.</summary>
    public string Assignor => _members.Values.Select(static m => m.State.Assignor).Where(static name => name.Length > 0)
        .CountBy(static name => name).OrderByDescending(static votes => votes.Value)
        .ThenBy(static votes => votes.Key, StringComparer.Ordinal)
        .FirstOrDefault().Key ?? Assignors.Uniform;

    public bool IsStable => _members.Count > 0 && !_needsAssignment
        && _members.Values.All(member => HasReachedTarget(member) && !member.IsAway);

    public string StateName => this switch
    {
        { MemberCount: 0 } => "Empty",
        { _needsAssignment: true } => "Assigning",
        _ => IsStable ? "Stable" : "Reconciling",
    };

    public HashSet<string> SubscribedTopics =>
        _members.Count == 0 ? [] : [.. _members.Values.SelectMany(static m => m.State.Topics), .. _subscriptions.Names];

    public bool HasChanged => _changed.Count > 0;

    /// <summary>Restores a group that another coordinator stored. The members' timeouts restart.</summary>
    public static AssignedGroup From(GroupState state, TimeSpan now)
    {
        var group = new AssignedGroup(state.Id, state.Generation);
        foreach (AssignedMemberState stored in state.AssignedMembers)
        {
            var member = new AssignedMember(stored.Clone(), now);
            group._members[member.Id] = member;
            group._owned.UnionWith(member.Assigned.Concat(member.Revoking));
        }

        return group;
    }

    /// <summary>The command that stores what has changed since the last one.</summary>
    public AssignedGroupChange TakeChange(long wallMs)
    {
        var change = new AssignedGroupChange
        {
            Group = id,
            Epoch = Epoch,
            Members = { _changed.Where(_members.ContainsKey).Select(member => _members[member].ToState()) },
            Removed = { _changed.Where(member => !_members.ContainsKey(member)) },
            EmptySinceMs = _members.Count == 0 ? wallMs : 0,
        };
        _changed.Clear();
        return change;
    }

    /// <summary>Removes the members that are silent, or have not given up their partitions in time.</summary>
    public void Tick(TimeSpan sessionTimeout, TimeSpan now)
    {
        bool IsLate(AssignedMember member) => now - member.Heard > sessionTimeout
            || (member.Revoking.Count > 0 && (now - member.RevokingSince).TotalMilliseconds > member.State.RebalanceTimeoutMs);
        _members.Values.Where(IsLate).ToList().ForEach(Remove);
    }

    /// <summary>Removes a member at an administrator's request.</summary>
    /// <param name="memberId">May be empty for a static member.</param>
    public short Expel(string memberId, string? instance)
    {
        if ((instance is null ? _members.GetValueOrDefault(memberId) : WithInstance(instance)) is not { } member)
        {
            return KafkaError.UnknownMemberId;
        }

        if (memberId.Length > 0 && memberId != member.Id)
        {
            return KafkaError.FencedInstanceId;
        }

        Remove(member);
        return 0;
    }

    /// <summary>Computes the members' targets, if they may be outdated.</summary>
    public void Assign(StreamsMetadata metadata)
    {
        _needsAssignment |= _subscriptions.Refresh(metadata);
        if (!_needsAssignment)
        {
            return;
        }

        // A static member keeps its place, and so its ranges, when it returns under another id.
        List<AssignedMember> members =
            [.. _members.Values.OrderBy(static m => m.State.Instance.Length > 0 ? m.State.Instance : m.Id, StringComparer.Ordinal)];
        List<IReadOnlySet<Guid>> topics = _subscriptions.Resolve(members.Select(static m => m.State));
        HashSet<PartitionId>[] targets =
            Assignors.Assign(Assignor, [.. members.Select((m, i) => new Assignee(topics[i], m.Target))], _subscriptions.Partitions);
        bool isNew = members.Where((member, i) => !member.Target.SetEquals(targets[i])).Any();

        // A member that has reached this epoch must not change its partitions within it, or its old commits would pass.
        Epoch += isNew && members.Exists(member => member.State.Epoch == Epoch) ? 1 : 0;
        foreach ((AssignedMember member, HashSet<PartitionId> target) in members.Zip(targets))
        {
            member.Target = target;
        }

        _needsAssignment = false;
    }

    public bool HasReachedTarget(AssignedMember member) => member.Revoking.Count == 0 && member.Assigned.SetEquals(member.Target)
        && (member.State.Epoch == Epoch || member.IsAway);

    public short CheckCommit(string memberId, string? instance, int generation, TimeSpan now) =>
        generation < 0 && _members.Count == 0 ? (short)0 : CheckEpoch(memberId, generation);

    public short CheckTransactionalCommit(string memberId, string? instance, int generation)
    {
        short error = generation < 0 && memberId.Length == 0 ? (short)0 : CheckEpoch(memberId, generation);
        return error == KafkaError.StaleMemberEpoch ? KafkaError.IllegalGeneration : error;
    }

    /// <summary>Whether a request about offsets comes from a member at its current epoch.</summary>
    public short CheckEpoch(string memberId, int memberEpoch) => _members.GetValueOrDefault(memberId)?.State.Epoch switch
    {
        null or AssignedMember.AwayEpoch => KafkaError.UnknownMemberId,
        var current => current == memberEpoch ? (short)0 : KafkaError.StaleMemberEpoch,
    };

    private void Remove(AssignedMember member)
    {
        _members.Remove(member.Id);
        _owned.ExceptWith(member.Assigned.Concat(member.Revoking));
        NoteMembership(member);
    }

    private void NoteMembership(AssignedMember changed)
    {
        _changed.Add(changed.Id);
        _needsAssignment = true;
        Epoch++;
    }
}
