using Google.Protobuf;
using Skep.Kafka;
using Skep.V1;

namespace Skep.Streams.Groups;

/// <summary>A member of a consumer group.</summary>
/// <param name="state">Its replicated state.</param>
internal sealed class Member(GroupMember state, TimeSpan now)
{
    public GroupMember State { get; set; } = state;

    /// <summary>The time of its last request.</summary>
    public TimeSpan Heard { get; set; } = now;

    /// <summary>Completes its pending JoinGroup; null if there is none.</summary>
    public Action<JoinGroupResponse>? Joining { get; set; }

    /// <summary>Completes its pending SyncGroup; null if there is none.</summary>
    public Action<SyncGroupResponse>? Syncing { get; set; }

    public bool IsStatic => State.Instance.Length > 0;

    public bool IsSilent(TimeSpan now) => Joining is null && now - Heard > TimeSpan.FromMilliseconds(State.SessionTimeoutMs);

    /// <summary>Whether it lists the same protocols with the same contents.</summary>
    public bool HasSame(IReadOnlyList<GroupProtocol> protocols) => State.Protocols.SequenceEqual(protocols);

    /// <summary>What it has sent for a protocol.</summary>
    public ByteString MetadataOf(string protocol) => State.Protocols.FirstOrDefault(p => p.Name == protocol)?.Metadata ?? ByteString.Empty;
}
