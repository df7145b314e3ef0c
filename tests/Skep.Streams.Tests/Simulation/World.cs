using Skep.Streams.Replication;

namespace Skep.Streams.Tests.Simulation;

/// <summary>
/// Four brokers, a partition that three of them have, a producer and a reader. The partition moves. Brokers crash, are cut off, and one
/// loses its disk; messages are lost, doubled and overtake each other. The seed decides everything.
/// </summary>
internal sealed class World
{
    private const int Brokers = 4;
    private const int Replicas = 3;
    private const int Managers = Brokers;
    private const int MinInSync = 2;

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(3);

    private readonly Random _random;
    private readonly Mistake _mistake;
    private readonly Controller _managers;
    private readonly Broker[] _brokers;
    private readonly bool[,] _isCut = new bool[Brokers + 1, Brokers + 1];
    private readonly List<(int From, int To, Action Deliver)> _messages = [];
    private readonly List<(PartitionLeader Leader, long Offset, Record Record)> _waiting = [];
    private readonly Dictionary<long, Record> _acknowledged = [];
    private readonly Dictionary<long, Record> _read = [];

    private TimeSpan _now;
    private int _written;
    private bool _hasLostDisk;
    private bool _isCalm;

    private World(int seed, Mistake mistake)
    {
        (_random, _mistake, _managers) = (new Random(seed), mistake, new Controller(Brokers, Replicas, mistake));
        var settings = new ReplicationSettings(mistake == Mistake.SmallSetAcknowledges ? 1 : MinInSync, MaxLag);
        _brokers = [.. Enumerable.Range(0, Brokers).Select(i => new Broker(i, settings, mistake))];
    }

    /// <summary>Runs a seed.</summary>
    /// <returns>The promise that was broken; null if all were kept. And how many writes were acknowledged.</returns>
    public static (string? Broken, int Acknowledged) Run(int seed, Mistake mistake = Mistake.None, int steps = 6000)
    {
        var world = new World(seed, mistake);
        string? broken = null;
        for (int i = 0; i < steps && broken is null; i++)
        {
            broken = world.Next();
        }

        return (broken ?? world.Calm(), world._acknowledged.Count);
    }

    private string? Calm()
    {
        _isCalm = true;
        Array.Clear(_isCut);
        int before = _acknowledged.Count;
        for (int i = 0; i < 20_000; i++)
        {
            if (Next() is { } broken)
            {
                return broken;
            }

            if (_managers.State is { Leader: PartitionState.NoLeader, InSync.IsEmpty: true })
            {
                return !_hasLostDisk ? "nobody leads, although no disk was lost" : Missing();
            }

            if (_managers.State is { InSync.Length: Replicas, IsMoving: false } && _acknowledged.Count > before + 10
                && _acknowledged.Keys.All(_read.ContainsKey))
            {
                return null;
            }
        }

        return $"after the faults, the partition does not recover: {_managers.State} [{string.Join(',', _managers.State?.InSync ?? [])}]";
    }

    // Where nobody may lead, an operator still finds everything on the disks.
    private string? Missing() => _acknowledged
        .Where(a => !_brokers.Any(b => b.Log.Count > a.Key && b.Log[(int)a.Key] == a.Value))
        .Select(static a => $"offset {a.Key} was acknowledged as {a.Value}, and is on no disk").FirstOrDefault();

    private string? Next()
    {
        _now += Step;
        Broker broker = _brokers[_random.Next(Brokers)];
        switch (_random.Next(100))
        {
            case < 55:
                Deliver();
                break;
            case < 75:
                Work(broker);
                break;
            case < 80:
                broker.Sync(_now);
                break;
            case < 90:
                Produce(broker);
                break;
            case < 95:
                return Check();
            case < 97:
                Rearrange();
                break;
            default:
                Fail(broker);
                break;
        }

        return null;
    }

    private void Send(int from, int to, Action deliver)
    {
        if (_messages.Count < 100)
        {
            _messages.Add((from, to, deliver));
        }
    }

    private void SendTo(Broker broker, int from, Action deliver)
    {
        int life = broker.Life;
        Send(from, broker.Id, () =>
        {
            if (broker.Life == life && broker.Runs)
            {
                deliver();
            }
        });
    }

    private void Deliver()
    {
        if (_messages.Count == 0)
        {
            return;
        }

        int i = _random.Next(_messages.Count);
        (int from, int to, Action deliver) = _messages[i];
        bool isDoubled = _random.Next(20) == 0;
        if (!isDoubled)
        {
            _messages.RemoveAt(i);
        }

        if (!_isCut[from, to] && _random.Next(20) != 0)
        {
            deliver();
        }
    }

    private void Work(Broker broker)
    {
        if (!broker.Runs)
        {
            return;
        }

        if (broker.Epoch == 0)
        {
            (Guid directory, long directoryEpoch) = (broker.Directory, broker.DirectoryEpoch);
            int life = broker.Life;
            Send(broker.Id, Managers, () =>
            {
                // A connection ends with its broker.
                if (broker.Life == life && broker.Epoch == 0)
                {
                    long epoch = _managers.Start(broker.Id, directory, directoryEpoch);
                    int version = _managers.State?.Version ?? 0;
                    SendTo(broker, Managers, () =>
                    {
                        if (broker.Epoch == 0)
                        {
                            broker.Register(epoch, version);
                        }
                    });
                }
            });
            return;
        }

        long own = broker.Epoch;
        Send(broker.Id, Managers, () =>
        {
            if (!_managers.Hear(broker.Id, own))
            {
                SendTo(broker, Managers, () =>
                {
                    if (broker.Epoch == own)
                    {
                        broker.StartAgain();
                    }
                });
            }
            else if (_managers.State is { } state)
            {
                SendTo(broker, Managers, () => broker.Learn(state, own, _now));
            }
        });
        if (broker.Propose(_now) is { } change)
        {
            Send(broker.Id, Managers, () => _managers.Change(change));
        }

        if (broker.RequestFetch() is { } request && broker.State!.Leader >= 0)
        {
            Broker leader = _brokers[broker.State.Leader];
            SendTo(leader, broker.Id, () =>
            {
                if (leader.Leader is not null)
                {
                    (ReplicaResponse answer, Record[] records) = leader.Respond(request, _now);
                    SendTo(broker, leader.Id, () => broker.Take(answer, records));
                }
            });
        }
    }

    private void Produce(Broker broker)
    {
        if (broker.Leader is { } leader && (leader.HasEnoughInSync || _mistake == Mistake.SmallSetAcknowledges))
        {
            long end = broker.Write(++_written, _now);
            _waiting.Add((leader, end - 1, broker.Log[^1]));
        }
    }

    private string? Check()
    {
        foreach ((PartitionLeader leader, long offset, Record record) in _waiting.ToArray())
        {
            if (leader.HighWatermark > offset && _brokers.Any(b => b.Leader == leader))
            {
                _acknowledged[offset] = record;
                _waiting.Remove((leader, offset, record));
            }
        }

        foreach (Broker broker in _brokers.Where(static b => b.Leader is not null))
        {
            long end = _mistake == Mistake.UncommittedRecordsRead ? broker.Log.Count : broker.Leader!.HighWatermark;
            for (int offset = 0; offset < end; offset++)
            {
                if (offset >= broker.Log.Count)
                {
                    return $"offset {offset} is committed, and broker {broker.Id}, which leads, does not have it";
                }

                Record record = broker.Log[offset];
                if (_acknowledged.TryGetValue(offset, out Record acknowledged) && acknowledged != record)
                {
                    return $"offset {offset} was acknowledged as {acknowledged}, and is {record} at broker {broker.Id}";
                }

                if (!_read.TryAdd(offset, record) && _read[offset] != record)
                {
                    return $"offset {offset} was read as {_read[offset]}, and is {record} at broker {broker.Id}";
                }
            }
        }

        return null;
    }

    private void Rearrange()
    {
        if (_isCalm || _managers.State is not { } state)
        {
            return;
        }

        switch (_random.Next(4))
        {
            case 0:
                _managers.Move([.. Enumerable.Range(0, Brokers).OrderBy(_ => _random.Next()).Take(Replicas)]);
                break;
            case 1 when state.IsMoving:
                _managers.CancelMove();
                break;
            case 2:
                _managers.ElectPreferred();
                break;
            default:
                break;
        }
    }

    private void Fail(Broker broker)
    {
        if (!broker.Runs)
        {
            if (!_isCalm && !_hasLostDisk && _random.Next(4) == 0)
            {
                broker.LoseDisk(wantsCopy: _random.Next(2) == 0);
                _hasLostDisk = true;
            }
            if (_random.Next(3) == 0)
            {
                _managers.Miss(broker.Id);
            }
            else
            {
                broker.Start();
            }
            return;
        }

        if (_isCalm)
        {
            return;
        }

        switch (_random.Next(5))
        {
            case 0:
                broker.Crash();
                break;
            case 1:
                // Power is lost on all.
                foreach (Broker each in _brokers.Where(_ => _random.Next(4) > 0 && _random.Next(3) == 0))
                {
                    each.Crash();
                }
                break;
            case 2:
                (int from, int to) = (_random.Next(Brokers + 1), _random.Next(Brokers + 1));
                _isCut[from, to] = _isCut[to, from] = true;
                break;
            case 3:
                Array.Clear(_isCut);
                broker.CopyDisk();
                break;
            default:
                if (_isCut[broker.Id, Managers])
                {
                    _managers.Miss(broker.Id);
                }
                break;
        }
    }
}
