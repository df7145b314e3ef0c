using Skep.Kafka;
using Skep.Streams.Groups;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Tests.Groups;

/// <summary>A consumer group with its clients' requests and a clock, both of which the test moves.</summary>
internal sealed class GroupAtWork
{
    public const int SessionMs = 10_000;

    private int _lastId;

    public ConsumerGroup Group { get; private set; } = new("orders");

    public TimeSpan Now { get; private set; } = TimeSpan.FromHours(1);

    /// <summary>What was stored last.</summary>
    public GroupState? Stored { get; private set; }

    /// <summary>Whether the test itself says when the state is stored.</summary>
    public bool StoresLater { get; init; }

    public ClusterDefaults Defaults { get; set; } = ClusterDefaults.None;

    public Reply<JoinGroupResponse> Join(
        string member = "", string? instance = null, string protocols = "range", int sessionMs = SessionMs, int rebalanceMs = 60_000,
        short version = 9, string type = "consumer", string name = "orders", string topics = "a", int generation = -1)
    {
        var reply = new Reply<JoinGroupResponse>();
        var request = new JoinGroupRequest
        {
            GroupId = name,
            MemberId = member,
            GroupInstanceId = instance,
            SessionTimeoutMs = sessionMs,
            RebalanceTimeoutMs = rebalanceMs,
            ProtocolType = type,
            Protocols = [.. protocols.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(
                p => new JoinProtocol { Name = p, Metadata = SubscriptionTo(topics.Split(','), generation) })],
        };
        Group.Join(request, version, ("client", "host"), $"member-{++_lastId}", Defaults, Now, reply.Take);
        Store();
        return reply;
    }

    /// <summary>A new client asks for its id, and joins with it.</summary>
    public (string Id, Reply<JoinGroupResponse> Reply) Enter(string protocols = "range", int rebalanceMs = 60_000)
    {
        string id = Join(protocols: protocols, rebalanceMs: rebalanceMs).Value.MemberId;
        return (id, Join(id, protocols: protocols, rebalanceMs: rebalanceMs));
    }

    public Reply<SyncGroupResponse> Sync(
        string member, int generation, string? instance = null, string? protocol = null, params (string Member, byte Part)[] parts)
    {
        var reply = new Reply<SyncGroupResponse>();
        var request = new SyncGroupRequest
        {
            GroupId = Group.Id,
            MemberId = member,
            GenerationId = generation,
            GroupInstanceId = instance,
            ProtocolName = protocol,
            Assignments = [.. parts.Select(static p => new SyncAssignment { MemberId = p.Member, Assignment = new[] { p.Part } })],
        };
        Group.Sync(request, Now, reply.Take);
        Store();
        return reply;
    }

    public short Heartbeat(string member, string? instance = null) => Group.Heartbeat(member, instance, Group.Generation, Now);

    public short Leave(string member, string? instance = null)
    {
        short error = Group.Leave(member, instance, Now);
        Store();
        return error;
    }

    /// <summary>Lets time pass, in which these members send heartbeats.</summary>
    public void Wait(double seconds, params string[] living)
    {
        for (TimeSpan end = Now + TimeSpan.FromSeconds(seconds); Now < end;)
        {
            Now += TimeSpan.FromMilliseconds(50);
            foreach (string member in living)
            {
                Heartbeat(member);
            }

            Group.Tick(Now);
            Store();
        }
    }

    /// <summary>A group with so many members, of which each has a part: the first one 1, the next one 2, and so on.</summary>
    public string[] Begin(int members)
    {
        (string Id, Reply<JoinGroupResponse> Reply)[] entered = [.. Enumerable.Range(0, members).Select(_ => Enter())];
        Wait(3);
        string[] ids = [.. entered.Select(static e => e.Id).OrderBy(id => id != Group.Leader)];
        Share(ids);
        Assert.Equal(GroupPhase.Stable, Group.Phase);
        return ids;
    }

    /// <summary>The leader gives each member a part, and all of them fetch theirs.</summary>
    public byte[] Share(params string[] members)
    {
        (string, byte)[] parts = [.. members.Select(static (m, i) => (m, (byte)(i + 1)))];
        Reply<SyncGroupResponse>[] replies =
            [.. members.Select(m => Sync(m, Group.Generation, parts: m == Group.Leader ? parts : []))];
        return [.. replies.Select(static r => r.Value.Assignment.Span[0])];
    }

    /// <summary>Another manager continues with what is stored.</summary>
    public void MoveToAnotherManager()
    {
        Group.Resign();
        Group = ConsumerGroup.From(GroupState.Parser.ParseFrom(Google.Protobuf.MessageExtensions.ToByteArray(Stored)), Now);
    }

    // Version 2, as Java's consumer sends it: topics, user data, owned partitions, generation.
    private static byte[] SubscriptionTo(string[] topics, int generation)
    {
        var writer = new KafkaWriter();
        writer.Int16(2);
        writer.Int32(topics.Length);
        Array.ForEach(topics, topic => writer.Text(topic, isFlexible: false));
        writer.Int32(-1);
        writer.Int32(0);
        writer.Int32(generation);
        return writer.Written.ToArray();
    }

    private void Store()
    {
        if (Group.MustStore && !StoresLater)
        {
            Group.TakeStore();
            Stored = Group.ToState(wallMs: 1);
            Group.Stored(Stored.Generation);
        }
    }
}

/// <summary>What becomes of a request: it waits, or has its one response.</summary>
internal sealed class Reply<T>
    where T : class
{
    private T? _value;

    public bool Waits => _value is null;

    public T Value => _value ?? throw new InvalidOperationException("the request still waits");

    public void Take(T value)
    {
        Assert.True(_value is null, "a request was answered twice");
        _value = value;
    }
}
