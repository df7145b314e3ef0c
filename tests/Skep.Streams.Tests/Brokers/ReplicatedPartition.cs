using System.Collections.Immutable;
using Skep.Simulation;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;

namespace Skep.Streams.Tests.Brokers;

/// <summary>
/// A partition with a replica on each of some brokers. The test says when a disk has what was written, when messages pass, and what the
/// managers know. The brokers are 1, 2 and so on, and the first one leads.
/// </summary>
internal sealed class ReplicatedPartition
{
    private static readonly PartitionId Id = new(new Guid(1, 0, 0, new byte[8]), 0);

    private readonly Dictionary<int, (DataDirectory Directory, Replica Replica, BrokerIdentity Self)> _brokers = [];
    private readonly Dictionary<int, SectorDisk> _disks = [];
    private readonly Dictionary<(int Follower, int Leader), Link> _links = [];
    private readonly Queue<Action> _messages = [];
    private readonly HashSet<int> _away = [];
    private readonly HashSet<int> _missed = [];

    public ReplicatedPartition(int brokers, params (string Name, string Value)[] settings)
    {
        Settings = new TopicSettings(settings.ToImmutableSortedDictionary(static s => s.Name, static s => s.Value));
        for (int broker = 1; broker <= brokers; broker++)
        {
            DataDirectory directory = Open(_disks[broker] = new SectorDisk());
            _brokers[broker] = (directory, new Replica(directory.Get(Id), () => Now), new BrokerIdentity(broker, broker, "cluster"));
        }

        State = PartitionDecisions.Create([.. _brokers.Keys], static _ => true);
        Learn();
        Settle();
    }

    public TimeSpan Now { get; private set; } = TimeSpan.FromHours(1);

    public TopicSettings Settings { get; private set; }

    /// <summary>What the managers have agreed on.</summary>
    public PartitionState State { get; private set; }

    public Replica Leader => this[State.Leader];

    public Replica this[int broker] => _brokers[broker].Replica;

    /// <summary>How many records a broker would have after a loss of power.</summary>
    public long OnDisk(int broker) => Open(_disks[broker].AfterPowerLoss(new Random(1))).Get(Id).End.Offset;

    public PartitionLog LogOf(int broker) => _brokers[broker].Directory.Get(Id);

    /// <summary>Flips a bit in the last byte of a broker's log.</summary>
    public void CorruptLastBatch(int broker)
    {
        LogPlace end = LogOf(broker).End;
        _disks[broker].Spoil(LogSegment.FileName(Id, end.Segment), bytes =>
        {
            bytes[end.Position - 1] ^= 1;
            return bytes;
        });
    }

    /// <summary>A client sends a batch to a broker, by default to the leader.</summary>
    public Write Send(byte[] batch, short acks = -1, double seconds = 30, int? to = null)
    {
        var write = new Write();
        this[to ?? State.Leader].Append(batch, acks, Now + TimeSpan.FromSeconds(seconds), write);
        return write;
    }

    /// <summary>Brings to the disks of these brokers what was written there.</summary>
    public void Sync(params int[] brokers)
    {
        foreach (int broker in brokers)
        {
            _brokers[broker].Directory.Journal.WriteRound();
        }
    }

    /// <summary>Delivers so many of the messages between brokers.</summary>
    public void Pass(int count)
    {
        for (; count > 0 && _messages.TryDequeue(out Action? deliver); count--)
        {
            deliver();
        }
    }

    /// <summary>Delivers the messages between brokers.</summary>
    public void Pass()
    {
        for (int left = 1000; _messages.TryDequeue(out Action? deliver); left--)
        {
            Assert.True(left > 0, "the brokers do not come to an end");
            deliver();
        }
    }

    /// <summary>Delivers messages and syncs disks until all is quiet.</summary>
    public void Settle()
    {
        for (int round = 0; round < 10; round++)
        {
            Pass();
            Sync([.. _brokers.Keys.Except(_away)]);
        }

        Pass();
    }

    /// <summary>Lets time pass, in which leaders ask the managers for changes.</summary>
    public void Wait(double seconds)
    {
        for (TimeSpan end = Now + TimeSpan.FromSeconds(seconds); Now < end;)
        {
            Now += TimeSpan.FromMilliseconds(100);
            foreach (int broker in _brokers.Keys.Except(_away))
            {
                if (this[broker].Tick(Now) is { } change)
                {
                    Decide(PartitionDecisions.Change(State, change, b => IsAlive(b) ? _brokers[b].Self.Epoch : null).State);
                }
            }

            Pass();
        }
    }

    /// <summary>A broker's machine is gone, and its connections do not say so.</summary>
    public void Freeze(int broker) => _away.Add(broker);

    /// <summary>A broker hears and says nothing. The managers may learn of it later.</summary>
    public void Truncate(int broker)
    {
        Freeze(broker);
        foreach (((int follower, int leader), Link link) in _links.Where(l => l.Key.Follower == broker || l.Key.Leader == broker))
        {
            this[leader].Lose(link);
            this[follower].Follow(null);
        }
    }

    /// <summary>The managers give a broker up that is gone.</summary>
    public void Miss(int broker)
    {
        if (!_away.Contains(broker))
        {
            Truncate(broker);
        }

        _missed.Add(broker);
        Decide(PartitionDecisions.Elect(PartitionDecisions.Leave(State, broker, IsAlive), IsAlive));
    }

    /// <summary>A broker can hear and speak again. If the managers have given it up, it registers again.</summary>
    public void Return(int broker)
    {
        _away.Remove(broker);
        if (_missed.Remove(broker))
        {
            (DataDirectory directory, Replica replica, BrokerIdentity self) = _brokers[broker];
            replica.Forget();
            _brokers[broker] = (directory, replica, self with { Epoch = self.Epoch + 10 });
            State = PartitionDecisions.Elect(State, IsAlive);
        }

        Learn();
    }

    /// <summary>The managers move the partition to other brokers.</summary>
    public void Move(params int[] target)
    {
        Decide(PartitionMoves.Begin(State, [.. target], "", IsAlive));
        Pass();
    }

    public void Change(params (string Name, string Value)[] settings)
    {
        Settings = new TopicSettings(settings.ToImmutableSortedDictionary(static s => s.Name, static s => s.Value));
        Learn();
    }

    /// <summary>What a consumer gets from an offset on.</summary>
    public string[] Read(long offset = 0, int? from = null)
    {
        Records records = this[from ?? State.Leader].ReadCommitted(offset, 1_000_000, -1, isFirst: true);
        Assert.Equal(0, records.Error);
        return records.Buffer is null ? [] : Batches.Values(records.Buffer.AsSpan(0, records.Length));
    }

    private bool IsAlive(int broker) => !_missed.Contains(broker);

    private void Decide(PartitionState state)
    {
        if (!ReferenceEquals(state, State))
        {
            State = state;
            Learn();
        }
    }

    private static DataDirectory Open(SectorDisk disk) => Storage.TestDirectories.Open(disk);

    private void Learn()
    {
        var topic = new Topic(Id.Topic, "a", Settings, [State]);
        foreach ((int broker, (_, Replica replica, BrokerIdentity self)) in _brokers.Where(b => !_away.Contains(b.Key)))
        {
            if (!State.Replicas.Contains(broker))
            {
                replica.Forget();
                continue;
            }

            replica.Learn(self, topic);
            replica.Follow(replica.LeaderToFollow is { } leader && !_away.Contains(leader) ? LinkOf(broker, leader) : null);
        }
    }

    private Link LinkOf(int follower, int leader)
    {
        if (!_links.TryGetValue((follower, leader), out Link? link))
        {
            _links[(follower, leader)] = link = new Link(this, follower, leader);
        }

        return link;
    }

    // Both ends of a connection.
    private sealed class Link(ReplicatedPartition partition, int follower, int leader) : ILeaderLink, IFollowerLink
    {
        void ILeaderLink.RequestFetch(Replica replica) => Send(() =>
        {
            if (replica.NextRequest() is { } request)
            {
                Send(() => partition[leader].HandleFetch(request, this));
            }
        });

        void IFollowerLink.Respond(Replica replica, ReplicaRequest request) => Send(() =>
        {
            byte[] records = new byte[100_000];
            if (replica.BuildResponse(request, records, out int length) is { } answer)
            {
                Send(() => partition[follower].Take(answer, records.AsSpan(0, length)));
            }
        });

        private void Send(Action message) => partition._messages.Enqueue(() =>
        {
            if (!partition._away.Contains(follower) && !partition._away.Contains(leader))
            {
                message();
            }
        });
    }
}

/// <summary>What becomes of a client's write.</summary>
internal sealed class Write : Acknowledgement
{
    public bool Waits { get; private set; } = true;

    protected override void OnComplete()
    {
        Assert.True(Waits, "a write was answered twice");
        Waits = false;
    }
}
