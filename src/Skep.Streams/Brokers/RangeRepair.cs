using System.Collections.Concurrent;
using System.Net.Sockets;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Sending;
using Skep.Streams.Storage;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Brokers;

/// <summary>
/// Copies records that are corrupt or missing in a replica from any other replica that has them, and reports what is left.
/// </summary>
internal sealed class RangeRepair(LocalBroker broker, CancellationToken stopping)
{
    private const int MaxAtOnce = 4;
    private const int MaxRangesPerAttempt = 100;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<Replica, Task> _running = [];
    private readonly ConcurrentDictionary<Replica, string> _obstacles = [];
    private readonly Dictionary<Replica, FaultKey[]> _reported = [];

    /// <summary>Completes when no attempt is running.</summary>
    public Task Idle => Task.WhenAll(_running.Values);

    /// <summary>Reports a replica's missing ranges, and starts an attempt to repair those that are due.</summary>
    public void Tick(Replica replica)
    {
        MissingRange[] missing = replica.Missing;
        Report(replica, missing);
        MissingRange[] due = [.. missing.Where(m => m.RetryAt <= broker.Now).Take(MaxRangesPerAttempt)];
        if (due.Length > 0 && _running.Count < MaxAtOnce && !_running.ContainsKey(replica) && replica.MatchedState is { } state)
        {
            _running[replica] = RepairAsync(replica, state, due);
        }
    }

    /// <summary>Forgets finished attempts, and resolves the faults of replicas that lack nothing any more.</summary>
    public void Sweep()
    {
        foreach (Replica replica in _running.Where(static r => r.Value.IsCompleted).Select(static r => r.Key))
        {
            _running.TryRemove(replica, out _);
        }

        foreach (Replica replica in _reported.Keys.Where(r => !r.HasMissing || broker.Find(r.Id) != r).ToArray())
        {
            Report(replica, []);
        }
    }

    private void Report(Replica replica, MissingRange[] missing)
    {
        FaultKey[] now = [.. missing.Select(m => new FaultKey(KindOf(m.State), replica.Id, m.From, m.To))];
        FaultKey[] before = _reported.GetValueOrDefault(replica, []);
        foreach (FaultKey gone in before.Except(now))
        {
            broker.Faults.Resolve(gone, now.Any(n => n.From < gone.To && gone.From < n.To) ? null
                : broker.Find(replica.Id) != replica ? "this broker no longer has the replica"
                : gone.To <= replica.Start || gone.From >= replica.End ? "they were deleted"
                : "they were repaired");
        }

        foreach (FaultKey fault in now.Except(before))
        {
            broker.Faults.Raise(fault, fault.Kind switch
            {
                Kind.LostRecords => "no replica has them; the segment file is kept",
                Kind.UnavailableRecords => $"no live replica has them, and {_obstacles.GetValueOrDefault(replica)}",
                _ => $"found in {broker.Directory}",
            });
        }

        _reported[replica] = now;
        if (now.Length == 0)
        {
            _reported.Remove(replica);
            _obstacles.TryRemove(replica, out _);
        }
    }

    private async Task RepairAsync(Replica replica, PartitionState state, MissingRange[] ranges)
    {
        await Task.Yield();
        MissingState outcome = MissingState.Lost;
        foreach (int other in state.Replicas.Where(r => r != broker.Self?.Id).OrderBy(r => r != state.Leader))
        {
            Broker? known = broker.Metadata.Brokers.GetValueOrDefault(other);
            if (known is null or { Record.IsAlive: true, Start.Level: >= StreamsLevel.Second })
            {
                outcome = await TryCopyAsync(replica, state.LeaderEpoch, other, ranges) ? outcome : MissingState.Repairing;
            }
            else if (known is { Record.IsAlive: true } or { Standing: BrokerStanding.Active or BrokerStanding.Drained })
            {
                _obstacles[replica] = known.Record.IsAlive ? $"broker {other} must be upgraded first" : $"broker {other} does not respond";
                outcome = outcome == MissingState.Lost ? MissingState.Unavailable : outcome;
            }
        }

        outcome = replica.MatchedState is { } now && now.LeaderEpoch == state.LeaderEpoch && now.Replicas.All(state.Replicas.Contains)
            ? outcome
            : MissingState.Repairing;
        using var outgoing = Outgoing.Defer();
        foreach (MissingRange range in ranges)
        {
            if (outcome == MissingState.Lost)
            {
                RestoreAbortMarkers(replica, state.LeaderEpoch, range);
            }

            // A verdict is kept until another attempt has reached all live replicas.
            MissingState next = outcome == MissingState.Repairing && range.State == MissingState.Lost ? range.State : outcome;
            replica.SetMissing(range with { State = next, RetryAt = broker.Now + PauseAfter(next) });
        }
    }

    private void RestoreAbortMarkers(Replica replica, int leaderEpoch, MissingRange range)
    {
        try
        {
            replica.RestoreAbortMarkers(leaderEpoch, range);
        }
        catch (IOException)
        {
            // The disk reports its own fault. The range stays reported as lost, and is tried again.
        }
        catch (Exception e)
        {
            broker.Faults.Unexpected("the repair of abort markers", e);
        }
    }

    private static Kind KindOf(MissingState state) => state switch
    {
        MissingState.Repairing => Kind.CorruptRecords,
        MissingState.Unavailable => Kind.UnavailableRecords,
        _ => Kind.LostRecords,
    };

    private static TimeSpan PauseAfter(MissingState state) => TimeSpan.FromSeconds(state switch
    {
        MissingState.Repairing => 0.2,
        MissingState.Unavailable => 2,
        _ => 60,
    });

    // Returns whether the other replica has sent everything that it has of the ranges.
    private async Task<bool> TryCopyAsync(Replica replica, int leaderEpoch, int other, MissingRange[] ranges)
    {
        MissingRange[] left = [.. replica.Missing.Where(m => ranges.Any(r => r.From <= m.From && m.To <= r.To))];
        if (left.Length == 0)
        {
            return true;
        }

        using var timeout = new CancellationTokenSource(RequestTimeout, broker.Time);
        using CancellationTokenRegistration stop = stopping.Register(timeout.Cancel);
        try
        {
            using var link = new RepairLink(await broker.DialAsync(other, timeout.Token));
            await link.BeginAsync(broker.Self!, timeout.Token);
            foreach (MissingRange range in left)
            {
                for (long from = range.From; from < range.To;)
                {
                    timeout.CancelAfter(RequestTimeout);
                    ReadOnlyMemory<byte>? records = await link.FetchAsync(replica.Id, leaderEpoch, from, range.To, timeout.Token);
                    if (records is { IsEmpty: true })
                    {
                        break;
                    }

                    using var outgoing = Outgoing.Defer();
                    if (records is null || replica.Repair(leaderEpoch, records.Value.Span) is not { } next)
                    {
                        return false;
                    }

                    from = next;
                }
            }

            return true;
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The ranges stay reported as corrupt, and are tried again.
            return false;
        }
        catch (Exception e)
        {
            broker.Faults.Unexpected($"the repair from broker {other}", e);
            return false;
        }
    }
}
