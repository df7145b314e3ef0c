using Microsoft.Extensions.Logging;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.Streams.Storage;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Brokers;

/// <summary>The broker's periodic work: timeouts, retention, free space, repairs, and its report to the managers.</summary>
internal sealed partial class LocalBroker
{
    public static readonly TimeSpan RetentionPeriod = TimeSpan.FromSeconds(30);

    private const int MaxReportedSizes = 1000;
    private static readonly TimeSpan TickPeriod = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RebuildPeriod = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan DiskPeriod = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReportPeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxTickTime = TimeSpan.FromSeconds(8);

    private readonly ITimer[] _timers;
    private readonly RangeRepair _repair;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _firstRecordsGate = new();
    private HashSet<FaultKey> _refusals = [];
    private HashSet<FaultKey> _missingFirstRecords = [];
    private HashSet<FaultKey> _leaderLacksFirstRecords = [];
    private volatile bool _isReportDue;
    private (int Version, TimeSpan Time) _reported;
    private TimeSpan _lastRetention;
    private bool _wasFull;
    private bool _isRecovering;
    private bool _hasStopped;

    // When the running tick began; 0 while none runs.
    private long _tickBegan;
    private long _loggedStuck;

    bool IManagersListener.IsStuck
    {
        get
        {
            long began = Volatile.Read(ref _tickBegan);
            bool isStuck = began != 0 && Time.GetElapsedTime(began) > MaxTickTime;
            if (isStuck && Interlocked.Exchange(ref _loggedStuck, began) != began)
            {
                LogStuck(_logger, Directory);
            }

            return isStuck;
        }
    }

    /// <summary>Records an exception after which a part of the broker continues. Errors of the disk have their own faults.</summary>
    public void NoteError(string part, Exception error)
    {
        if (error is not IOException || !(HasFailed || _directory.Space.IsFull))
        {
            Faults.Unexpected(part, error);
        }
    }

    private ITimer[] StartTimers()
    {
        var scrubber = new Scrubber(() => _replicas.Values, _options.ScrubBytesPerSecond, () => (int)(Self?.Epoch ?? 0));
        return
        [
            Every(TickPeriod, "the broker's timer", () =>
            {
                Volatile.Write(ref _tickBegan, Time.GetTimestamp());
                Try("the broker's timer", this, static broker => broker.Tick());
                Volatile.Write(ref _tickBegan, 0);
            }),
            Every(IsolationPeriod, "the check for isolation", CheckIsolation),
            Every(OrphanPeriod, "the check of open transactions", CheckOpenTransactions),
            Every(DiskPeriod, "retention", WatchDisk),
            Every(Scrubber.Period, "the scrubber", () => scrubber.Step(Now)),
            Every(LogCleaner.Period, "compaction", Cleaner.Step),
            Every(RebuildPeriod, "the transaction index", RebuildTransactions),
        ];
    }

    private ITimer Every(TimeSpan period, string part, Action action)
    {
        int running = 0;
        return Time.CreateTimer(
            _ =>
            {
                if (Interlocked.Exchange(ref running, 1) == 0)
                {
                    using (Outgoing.Defer())
                    {
                        Try(part, action, static a => a());
                    }

                    Volatile.Write(ref running, 0);
                }
            },
            null, period, period);
    }

    private void Try<T>(string part, T argument, Action<T> action)
    {
        try
        {
            action(argument);
        }
        catch (Exception e)
        {
            NoteError(part, e);
        }
    }

    private void NoteCorruption()
    {
        if (_directory.Corruption != DataCorruption.None)
        {
            _isRecovering = true;
            Faults.Raise(new FaultKey(Kind.CorruptJournal), $"in {Directory}, {_directory.Finding}");
        }
    }

    private void Tick()
    {
        if (HasFailed)
        {
            StopReplicas();
        }
        else
        {
            bool isFull = _directory.Space.IsFull;
            if (isFull != _wasFull)
            {
                NoteSpace(_wasFull = isFull);
            }

            if (!isFull)
            {
                _directory.Moves.Save(); // a full disk may have refused them
            }

            _repair.Sweep();
            foreach ((_, Replica replica) in _replicas)
            {
                Try("a replica's timer", (Broker: this, Replica: replica), static a => a.Broker.Tick(a.Replica));
            }
        }

        if (_isReportDue || _reported.Version != Faults.Version || Now - _reported.Time >= ReportPeriod)
        {
            Report();
        }
    }

    private void Tick(Replica replica)
    {
        if (replica.Tick(Now, mayResign: Metadata.Level >= StreamsLevel.Second) is { } change)
        {
            var requested = new InSyncChange
            {
                Topic = Wire.Bytes(replica.Id.Topic),
                Index = replica.Id.Index,
                Leader = change.Leader,
                LeaderEpoch = change.LeaderEpoch,
                Version = change.Version,
            };
            requested.InSync.AddRange(change.InSync.Select(static m => new BrokerEpoch { Broker = m.Broker, Epoch = m.BrokerEpoch }));
            Managers.Send(new BrokerMessage { InSync = requested });
        }

        if (replica.HasMissing)
        {
            _repair.Tick(replica);
        }
    }

    private void RebuildTransactions()
    {
        foreach ((_, Replica replica) in _replicas)
        {
            Try("the transaction index", replica, static r => r.RebuildTransactions());
        }
    }

    private void StopReplicas()
    {
        foreach (Replica replica in _replicas.Values.Where(static r => r.State is not null))
        {
            replica.Forget();
        }

        if (!_hasStopped)
        {
            _hasStopped = true;
            Managers.Reconnect();
        }
    }

    private void NoteSpace(bool isFull)
    {
        if (isFull)
        {
            DiskCapacity disk = _directory.Space.MeasureNow();
            Faults.Raise(
                new FaultKey(Kind.DiskFull),
                $"{Directory} has {disk.FreeBytes >> 20} MiB free, and {disk.MarginBytes >> 20} MiB must stay free");
        }
        else
        {
            Faults.Resolve(new FaultKey(Kind.DiskFull), "it has space again");
        }

        foreach (Replica replica in _replicas.Values)
        {
            replica.OnSpaceChanged();
        }
    }

    private void WatchDisk()
    {
        if (HasFailed)
        {
            return;
        }

        _directory.Space.Refresh();
        _directory.CheckpointIfDue();
        NoteProgress();
        NoteMissingFirstRecords();
        ApplyRetention();
        _directory.Journal.EndFile();
    }

    private void ApplyRetention()
    {
        long nowMs = Time.GetUtcNow().ToUnixTimeMilliseconds();
        if (_directory.Space.IsFull || Now - _lastRetention >= RetentionPeriod)
        {
            _lastRetention = Now;
            foreach (Replica replica in _replicas.Values)
            {
                Try("retention", replica, r => r.ApplyRetention(nowMs));
                replica.UseMarginIfNeeded();
            }
        }
        else
        {
            foreach ((_, Replica replica) in _replicas)
            {
                Try("retention", (Replica: replica, NowMs: nowMs), static a => a.Replica.ApplyRetentionIfAFollowerIsFull(a.NowMs));
            }
        }
    }

    // Faults that end by themselves.
    private void NoteProgress()
    {
        if (_isRecovering && Self is { } self && Metadata.IsAlive(self.Id)
            && _replicas.Values.All(r => r.State?.InSync.Contains(self.Id) == true))
        {
            _isRecovering = false;
            Faults.Resolve(new FaultKey(Kind.CorruptJournal), "all of its replicas are in sync again");
        }

        var refusals = new HashSet<FaultKey>();
        foreach ((_, Replica replica) in _replicas)
        {
            if (replica is { Refusal: { } refusal, LeaderToFollow: { } leader })
            {
                var fault = new FaultKey(Kind.UnreachableLeader, replica.Id, Peer: leader);
                refusals.Add(fault);
                Faults.Raise(fault, refusal);
            }
        }

        foreach (FaultKey over in _refusals.Except(refusals))
        {
            Faults.Resolve(over, "replication continues");
        }

        _refusals = refusals;
    }

    // Two timers call this: that of the disk, and that of the report.
    private void NoteMissingFirstRecords()
    {
        lock (_firstRecordsGate)
        {
            UpdateFaultsOfFirstRecords();
            UpdateFaultsOfLeaders();
        }
    }

    private void UpdateFaultsOfFirstRecords()
    {
        var faults = new HashSet<FaultKey>();
        foreach ((_, Replica replica) in _replicas)
        {
            FirstRecords? repaired = replica.TakeReasonToCopyAgain();
            if ((repaired ?? replica.MissingFirstRecords) is var (from, to, holder))
            {
                faults.Add(new FaultKey(Kind.MissingFirstRecords, replica.Id, from, to, holder));
            }
        }

        if (faults.Count > BrokerFaults.MaxMissingFirstRecords)
        {
            // The others are reported as these are resolved.
            faults = [.. faults.OrderByDescending(_missingFirstRecords.Contains).Take(BrokerFaults.MaxMissingFirstRecords)];
        }

        foreach (FaultKey found in faults.Except(_missingFirstRecords))
        {
            Faults.Raise(found, $"broker {found.Peer} has them");
        }

        foreach (FaultKey over in _missingFirstRecords.Except(faults))
        {
            Faults.Resolve(over, Find(over.Partition!.Value) switch
            {
                null => "this broker no longer has the replica",
                { } replica when replica.Start <= over.From => "it copies the log again",
                { Leads: true, MissingFirstRecords: null } => "it leads, and no follower reports that it has them",
                { MissingFirstRecords: null } => "its leader does not have them",
                _ => null,
            });
        }

        _missingFirstRecords = faults;
    }

    private void UpdateFaultsOfLeaders()
    {
        var faults = new HashSet<FaultKey>();
        foreach ((_, Replica replica) in _replicas)
        {
            if (faults.Count < BrokerFaults.MaxLeaderLacksFirstRecords && replica.RecordsThatLeaderLacks is var (from, to, leader))
            {
                faults.Add(new FaultKey(Kind.LeaderLacksFirstRecords, replica.Id, from, to, leader));
            }
        }

        foreach (FaultKey found in faults.Except(_leaderLacksFirstRecords))
        {
            Faults.Raise(found, "this replica keeps them");
        }

        foreach (FaultKey over in _leaderLacksFirstRecords.Except(faults))
        {
            // After an election the fault may persist in another form, so it does not count as resolved.
            Faults.Resolve(over, Find(over.Partition!.Value)?.Start >= over.To ? "it has deleted them since" : null);
        }

        _leaderLacksFirstRecords = faults;
    }

    // The managers send replicas where there is space, and show the sizes of topics. The largest partitions matter most for both.
    private void Report()
    {
        if (!Managers.IsConnected)
        {
            _isReportDue = true;
            return;
        }

        // The managers let other replicas be removed after a report with metadata, so it must have the current faults of first records.
        // They are listed after the unchecked logs, so that a log that gets such a fault meanwhile is in one of the lists.
        _isReportDue = false;
        bool lacksMetadata = ReferenceEquals(Metadata, StreamsMetadata.Empty);
        UncheckedLog[] uncheckedLogs = [.. ListUncheckedLogs()];
        NoteMissingFirstRecords();

        _reported = (Faults.Version, Now);
        var report = new BrokerDisk { TotalBytes = Disk.TotalBytes, FreeBytes = Disk.FreeBytes, Faults = { Faults.List() } };
        report.LacksMetadata = lacksMetadata;
        report.Partitions.AddRange(_replicas.Values
            .Select(static r => new PartitionSize { Partition = Key(r.Id), SizeBytes = r.SizeBytes })
            .Where(static s => s.SizeBytes > 0).OrderByDescending(static s => s.SizeBytes).Take(MaxReportedSizes));
        foreach (Replica replica in _replicas.Values)
        {
            if (replica.EndWithoutLeader is { } end)
            {
                end.Partition = Key(replica.Id);
                end.WasReassigned = replica.State is { } state && WasReassigned(replica.Id, state);
                report.LogEnds.Add(end);
            }
        }

        report.LogEnds.AddRange(ListUnassignedLogs());
        report.HighWatermarks.AddRange(ListHighWatermarks());
        report.CoveredLogs.AddRange(ListCoveredLogs());
        report.UncheckedLogs.AddRange(uncheckedLogs);
        Managers.Send(new BrokerMessage { Disk = report });
    }

    [LoggerMessage(EventId = 2654, Level = LogLevel.Error,
        Message = "The disk of {Directory} does not respond: this broker sends no heartbeats until it does, so that others take over")]
    private static partial void LogStuck(ILogger logger, string directory);
}
