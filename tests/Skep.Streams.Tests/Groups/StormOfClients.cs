using Skep.Kafka;
using Skep.Streams.Groups;
using Skep.Streams.Metadata;

namespace Skep.Streams.Tests.Groups;

/// <summary>
/// Clients of a group on a network that loses, delays and repeats what they say, and who start and stop at random. Chance comes from a
/// seed.
/// </summary>
internal sealed class StormOfClients
{
    private const int Partitions = 7;
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly Random _random;
    private readonly ConsumerGroup _group = new("orders");
    private readonly List<Client> _clients = [];
    private readonly List<(TimeSpan At, Action Deliver)> _network = [];

    // Who owns a partition in a generation. The leader decides it once.
    private readonly Dictionary<(int Generation, int Partition), Client> _owners = [];
    private TimeSpan _now;
    private int _lastId;
    private bool _isCalm;

    public StormOfClients(int seed) => _random = new Random(seed);

    /// <summary>Runs until it has been calm for some minutes.</summary>
    /// <returns>What is wrong then; null if nothing is.</returns>
    public string? Run()
    {
        for (int i = 0; i < 4; i++)
        {
            _clients.Add(new Client(this, i % 2 == 0 ? $"instance {i}" : null));
        }

        while (_now < TimeSpan.FromMinutes(2))
        {
            Next();
            if (_random.Next(100) == 0)
            {
                Client one = _clients[_random.Next(_clients.Count)];
                one.StopOrStart(_random.Next(2) == 0);
            }
        }

        _isCalm = true;
        _clients[0].Start();
        for (TimeSpan end = _now + TimeSpan.FromMinutes(4); _now < end;)
        {
            Next();
        }

        Client[] living = [.. _clients.Where(static c => c.IsRunning)];
        return _group.Phase != GroupPhase.Stable ? $"the group is {_group.Phase}"
            : !living.Select(static c => c.Id).Order().SequenceEqual(_group.Members.Select(static m => m.State.Id).Order())
                ? "the members are not the clients that run"
            : !living.SelectMany(static c => c.Owned).Order().SequenceEqual(Enumerable.Range(0, Partitions))
                ? $"the clients own {string.Join(", ", living.SelectMany(static c => c.Owned).Order())}"
            : null;
    }

    private void Next()
    {
        _now += Step;
        (TimeSpan At, Action Deliver)[] due = [.. _network.Where(m => m.At <= _now).OrderBy(static m => m.At)];
        _network.RemoveAll(m => m.At <= _now);
        foreach ((_, Action deliver) in due)
        {
            deliver();
            Store();
        }

        _group.Tick(_now);
        Store();
        _clients.ForEach(static c => c.Next());
    }

    // To store takes a moment, too.
    private void Store()
    {
        if (_group.MustStore)
        {
            _group.TakeStore();
            int generation = _group.Generation;
            short error = !_isCalm && _random.Next(10) == 0 ? KafkaError.CoordinatorNotAvailable : (short)0;
            _network.Add((_now + Step, () => _group.Stored(generation, error)));
        }
    }

    private void Send(Action message)
    {
        int chance = _isCalm ? 99 : _random.Next(100);
        for (int copies = chance switch { < 10 => 0, < 20 => 2, _ => 1 }; copies > 0; copies--)
        {
            int delay = _isCalm || _random.Next(10) > 0 ? _random.Next(50) : _random.Next(8_000);
            _network.Add((_now + TimeSpan.FromMilliseconds(delay), message));
        }
    }

    private sealed class Client(StormOfClients storm, string? instance)
    {
        private static readonly TimeSpan HeartbeatPeriod = TimeSpan.FromSeconds(3);
        private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

        private Action _request = static () => { };
        private TimeSpan _again;
        private int _asked;
        private int _generation;
        private bool _isStable;

        public string Id { get; private set; } = "";

        public bool IsRunning { get; private set; }

        public int[] Owned { get; private set; } = [];

        public void Start()
        {
            if (!IsRunning)
            {
                (IsRunning, Id) = (true, "");
                Join();
            }
        }

        public void StopOrStart(bool saysSo)
        {
            if (!IsRunning)
            {
                Start();
                return;
            }

            // One with an instance does not leave: it may come back.
            (string id, bool leaves) = (Id, saysSo && instance is null);
            (IsRunning, Owned) = (false, []);
            _asked++;
            if (leaves)
            {
                storm.Send(() => storm._group.Leave(id, null, storm._now));
            }
        }

        public void Next()
        {
            if (IsRunning && storm._now >= _again)
            {
                if (_isStable)
                {
                    Heartbeat();
                }
                else
                {
                    _request();
                }
            }
        }

        // Only the response to the latest request counts: the connections of the others are closed.
        private void RequestFetch(TimeSpan timeout, Action<Action<Action>> request)
        {
            int number = ++_asked;
            _again = storm._now + timeout;
            storm.Send(() => request(answer => storm.Send(() =>
            {
                if (number == _asked)
                {
                    _asked++;
                    answer();
                }
            })));
        }

        private void Join()
        {
            (_isStable, Owned, _request) = (false, [], Join);
            var request = new JoinGroupRequest
            {
                GroupId = "orders",
                MemberId = Id,
                GroupInstanceId = instance,
                SessionTimeoutMs = 10_000,
                RebalanceTimeoutMs = 20_000,
                ProtocolType = "consumer",
                Protocols = [new JoinProtocol { Name = "range" }],
            };
            RequestFetch(TimeSpan.FromSeconds(25), answer => storm._group.Join(
                request, 9, ("client", "host"), $"member-{++storm._lastId}", ClusterDefaults.None, storm._now,
                r => answer(() => Take(r))));
        }

        private void Take(JoinGroupResponse joined)
        {
            if (joined.ErrorCode != 0)
            {
                Id = joined.ErrorCode == KafkaError.MemberIdRequired ? joined.MemberId : "";
                Join();
                return;
            }

            (Id, _generation) = (joined.MemberId, joined.GenerationId);
            SyncAssignment[] assignments = joined.Leader != Id || joined.SkipAssignment ? []
                : [.. joined.Members.Select((m, i) => new SyncAssignment
                {
                    MemberId = m.MemberId,
                    Assignment = Enumerable.Range(0, Partitions).Where(p => p % joined.Members.Length == i)
                        .Select(static p => (byte)p).ToArray(),
                })];
            Sync(assignments);
        }

        private void Sync(SyncAssignment[] assignments)
        {
            _request = () => Sync(assignments);
            var request = new SyncGroupRequest
            {
                GroupId = "orders",
                MemberId = Id,
                GroupInstanceId = instance,
                GenerationId = _generation,
                Assignments = assignments,
            };
            RequestFetch(Timeout, answer => storm._group.Sync(request, storm._now, r => answer(() => Take(r))));
        }

        private void Take(SyncGroupResponse synced)
        {
            if (!Goes(synced.ErrorCode))
            {
                return;
            }

            (_isStable, _again) = (true, storm._now + HeartbeatPeriod);
            Owned = [.. synced.Assignment.ToArray().Select(static p => (int)p)];
            foreach (int partition in Owned)
            {
                Client owner = storm._owners.GetValueOrDefault((_generation, partition), this);
                storm._owners[(_generation, partition)] = this;
                Assert.True(
                    owner == this, $"partition {partition} has two owners in generation {_generation}");
            }
        }

        private void Heartbeat() => RequestFetch(HeartbeatPeriod, answer =>
        {
            short error = storm._group.Heartbeat(Id, instance, _generation, storm._now);
            answer(() => Goes(error));
        });

        private bool Goes(short error)
        {
            if (error != 0)
            {
                Id = error is KafkaError.UnknownMemberId or KafkaError.FencedInstanceId ? "" : Id;
                Join();
            }

            return error == 0;
        }
    }
}
