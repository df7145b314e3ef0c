using System.Collections.Immutable;
using Skep.Streams.Replication;

namespace Skep.Streams.Tests.Simulation;

/// <summary>The managers' log of decisions, as one object: their consensus has a simulation of its own.</summary>
internal sealed class Controller(int brokers, int replicas, Mistake mistake)
{
    private readonly BrokerRecord?[] _brokers = new BrokerRecord?[brokers];
    private long _epoch;

    public PartitionState? State { get; private set; }

    public long Start(int broker, Guid directory, long directoryEpoch)
    {
        (BrokerRecord record, bool hasItsData) = BrokerRecord.Start(_brokers[broker], directory, directoryEpoch, ++_epoch);
        _brokers[broker] = record;
        State = State is null ? null
            : hasItsData || mistake == Mistake.LostDataIgnored ? PartitionDecisions.Elect(State, IsAlive)
            : PartitionDecisions.LoseData(State, broker, IsAlive);
        return _epoch;
    }

    /// <summary>A broker responds in time.</summary>
    /// <returns>Whether the epoch is its latest.</returns>
    public bool Hear(int broker, long epoch)
    {
        BrokerRecord record = _brokers[broker]!;
        if (record.Epoch != epoch)
        {
            return false;
        }

        if (!record.IsAlive)
        {
            _brokers[broker] = record.Serve();
            State = State is null ? null : Elect(State);
        }

        if (State is null && Enumerable.Range(0, _brokers.Length).All(IsAlive))
        {
            State = PartitionDecisions.Create([.. Enumerable.Range(0, replicas)], IsAlive);
        }

        return true;
    }

    /// <summary>A broker has not responded for long.</summary>
    public void Miss(int broker)
    {
        if (_brokers[broker] is { IsAlive: true } record && State is not null)
        {
            _brokers[broker] = record with { IsAlive = false };
            State = Elect(PartitionDecisions.Leave(State, broker, IsAlive));
        }
    }

    public void Change(SetChange change)
    {
        change = mistake == Mistake.VersionIgnored ? change with { Version = State!.Version } : change;
        State = PartitionDecisions.Change(State!, change, b => IsAlive(b) ? _brokers[b]!.Epoch : null).State;
    }

    /// <summary>Moves the partition, or leads it elsewhere on its way.</summary>
    public void Move(ImmutableArray<int> target)
    {
        State = PartitionMoves.Begin(State!, target, "", IsAlive);
        if (mistake == Mistake.MovesEndEarly && State.IsMoving && State.InSync.Any(target.Contains))
        {
            ImmutableArray<int> left = [.. Enumerable.Range(0, _brokers.Length).Except(target)];
            State = Elect(State with { Replicas = target, InSync = target, Target = [], Before = [], Left = left });
        }
    }

    public void CancelMove() => State = PartitionMoves.Cancel(State!, "", IsAlive);

    public void ElectPreferred() => State = PartitionMoves.ElectPreferred(State!, IsAlive);

    private PartitionState Elect(PartitionState state)
    {
        ImmutableArray<int> alive = [.. state.Replicas.Where(IsAlive)];
        return mistake == Mistake.AnyReplicaLeads && !state.InSync.Any(IsAlive) && alive is [var any, ..]
            ? PartitionDecisions.Elect(state with { InSync = [any] }, IsAlive)
            : PartitionDecisions.Elect(state, IsAlive);
    }

    private bool IsAlive(int broker) => _brokers[broker] is { IsAlive: true };
}
