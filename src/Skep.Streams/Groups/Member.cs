using Google.Protobuf;
using Skep.Kafka;
using Skep.V1;

namespace Skep.Streams.Groups;

/// <summary>A member of a consumer group.</summary>
/// <param name="state">What the managers keep of it.</param>
internal sealed class Member(GroupMember state, TimeSpan now)
{
    public GroupMember State { get; set; } = state;

    /// <summary>When it was heard last.</summary>
    public TimeSpan Heard { get; set; } = now;

    /// <summary>Answers its JoinGroup, which waits for the others; null while there is none.</summary>
    public Action<JoinGroupResponse>? Joining { get; set; }

    /// <summary>Answers its SyncGroup, which waits for the leader's assignment; null while there is none.</summary>
    public Action<SyncGroupResponse>? Syncing { get; set; }

    public bool IsStatic => State.Instance.Length > 0;

    public bool IsSilent(TimeSpan now) => Joining is null && now - Heard > TimeSpan.FromMilliseconds(State.SessionTimeoutMs);

    /// <summary>Whether it lists the same protocols with the same contents.</summary>
    public bool HasSame(IReadOnlyList<GroupProtocol> protocols) => State.Protocols.SequenceEqual(protocols);

    /// <summary>What it has sent for a protocol.</summary>
    public ByteString MetadataOf(string protocol) => State.Protocols.FirstOrDefault(p => p.Name == protocol)?.Metadata ?? ByteString.Empty;
}
