using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Streams.Access;
using Skep.Streams.Metadata;
using Skep.Streams.Quotas;
using Skep.Streams.Replication;
using Skep.Streams.Sending;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>This node's broker: its replicas, their metadata, and the connections to their leaders.</summary>
internal sealed partial class LocalBroker : IManagersListener, IAsyncDisposable
{
    private static readonly TimeSpan DecisionTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ServingTimeout = TimeSpan.FromSeconds(3);

    private readonly StreamsBrokerOptions _options;
    private readonly ILogger _logger;
    private readonly DataDirectory _directory;
    private readonly ConcurrentDictionary<PartitionId, Replica> _replicas = [];
    private readonly Dictionary<int, LeaderLink> _leaders = [];
    private readonly Dictionary<PartitionId, int> _followed = [];
    private readonly MoveThrottle _throttle;
    private readonly long _started;
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<int, long> _suspects = [];
    private StreamsMetadata _metadata = StreamsMetadata.Empty;
    private bool _hasLooked;

    private int _clientsPort;
    private int _peersPort;

    /// <exception cref="IOException">The data directory cannot be used.</exception>
    /// <exception cref="InvalidDataException">The data directory is corrupt, or from a later version.</exception>
    public LocalBroker(StreamsBrokerOptions options, TimeProvider time, ILogger logger)
    {
        (_options, Time, _logger, _started) = (options, time, logger, time.GetTimestamp());
        Faults = new BrokerFaults(time, NameOf, logger);
        _directory = DataDirectory.Open(
            options.Disk ?? new PosixDisk(options.Directory), Fail, options.Storage ?? new(() => DiskCapacity.Of(options.Directory), time));
        Managers = new ManagersLink(options.ConnectManagers, this, Faults, time, logger);
        Guard = new AccessGuard(() => Metadata.Access, time, logger);
        _throttle = new MoveThrottle(options.MoveBytesPerSecond, () => Now, () => Disk);
        _repair = new RangeRepair(this, _stopping.Token);
        Cleaner = new LogCleaner(this, options.CompactionBytesPerSecond, options.MaxCompactionKeys);
        NoteCorruption();
        _timers = StartTimers();
    }

    public TimeProvider Time { get; }

    /// <summary>The time since the broker's process began.</summary>
    public TimeSpan Now => Time.GetElapsedTime(_started);

    public ManagersLink Managers { get; }

    /// <summary>The faults that this broker has found.</summary>
    public BrokerFaults Faults { get; }

    public LogCleaner Cleaner { get; }

    /// <summary>Authorizes clients.</summary>
    public AccessGuard Guard { get; }

    /// <summary>The broker's identity; null until the managers have registered it.</summary>
    public BrokerIdentity? Self { get; private set; }

    /// <summary>The latest cluster metadata known here.</summary>
    public StreamsMetadata Metadata => Volatile.Read(ref _metadata);

    public ICollection<Replica> Replicas => _replicas.Values;

    public string Directory => _options.Directory;

    public bool UsesTls => _options.Tls is not null;

    /// <summary>Applies the quotas of producers.</summary>
    public QuotaThrottle ProduceThrottle { get; } = new(ClientQuotas.ProducerRate);

    /// <summary>Applies the quotas of consumers.</summary>
    public QuotaThrottle FetchThrottle { get; } = new(ClientQuotas.ConsumerRate);

    /// <summary>The size and the free space of the disk, as measured within the last second.</summary>
    public DiskCapacity Disk => _directory.Space.Capacity;

    /// <summary>The data directory, for the simulation, which runs its journal and checkpoints.</summary>
    public DataDirectory Data => _directory;

    /// <summary>Whether the disk has failed.</summary>
    public bool HasFailed => _failed.Task.IsCompleted;

    /// <summary>Called with new metadata before clients see it.</summary>
    public Action<StreamsMetadata> OnBrokers { get; set; } = static _ => { };

    /// <summary>Faults when the disk fails.</summary>
    public Task Failure => _failed.Task;

    BrokerStart IManagersListener.Start => new()
    {
        Folder = Wire.Bytes(_directory.Id),
        FolderEpoch = _directory.Epoch,
        Epoch = Self?.Epoch ?? 0,
        ClientsHost = _options.AdvertisedHost ?? "",
        ClientsPort = _clientsPort,
        PeersAddress = $"{_options.PeersHost}:{_peersPort}",
        Rack = _options.Rack,
        Loopback = Loopback.Id,
        Level = StreamsLevel.Supported,
        HasFailed = HasFailed,
        AllSuspect = _directory.Corruption != DataCorruption.None,

        // Below the second feature level, the managers know only of logs that are lost.
        GivenAway = { _directory.GivenAway.All.Union(CorruptPartitions).Select(Key) },
        Suspect = { CorruptPartitions.Except(_directory.GivenAway.All).Select(Key) },
    };

    private IEnumerable<PartitionId> CorruptPartitions =>
        _directory.Corruption == DataCorruption.Certain ? _directory.Logs.Select(static l => l.Id) : [];

    /// <summary>Registers with the managers, with the ports that are listened on.</summary>
    public void Start(int clientsPort, int peersPort)
    {
        (_clientsPort, _peersPort) = (clientsPort, peersPort);
        Managers.Start();
    }

    /// <summary>This broker's replica of a partition; null if it has none.</summary>
    public Replica? Find(PartitionId id) => _replicas.GetValueOrDefault(id);

    /// <summary>Completes when this broker has the metadata and is serving, or after a timeout.</summary>
    /// <returns>Whether it serves.</returns>
    public async Task<bool> WaitUntilServingAsync()
    {
        bool Serves(StreamsMetadata metadata) => Self is { } self && metadata.IsAlive(self.Id);

        // A broker whose disk has failed will not serve again, and its clients should try another before their own timeout.
        await WaitForAsync(metadata => HasFailed || Serves(metadata), ServingTimeout);
        return Serves(Metadata);
    }

    /// <summary>
    /// Completes when the managers have decided whether the brokers with broken connections are dead, or after a timeout. Otherwise clients
    /// would be given a dead leader, and refresh their metadata only a second later.
    /// </summary>
    public Task WaitForDecisionAsync() => _suspects.IsEmpty
        ? Task.CompletedTask
        : WaitForAsync(m => !_suspects.Any(s => m.IsAlive(s.Key) && m.Brokers[s.Key].Record.Epoch == s.Value), DecisionTimeout);

    /// <summary>Records that a connection to another broker has broken or recovered.</summary>
    public void Suspect(int broker, bool isGone)
    {
        if (isGone && Metadata.IsAlive(broker))
        {
            _suspects[broker] = Metadata.Brokers[broker].Record.Epoch;
        }
        else
        {
            _suspects.TryRemove(broker, out _);
        }
    }

    /// <summary>Completes when the metadata meets a condition, or after the timeout.</summary>
    public async Task WaitForAsync(Func<StreamsMetadata, bool> wanted, TimeSpan timeout)
    {
        TimeSpan end = Now + timeout;
        while (true)
        {
            Task changed = Volatile.Read(ref _changed).Task;
            if (wanted(Metadata) || end <= Now)
            {
                return;
            }

            // WaitAsync directly on a source with asynchronous continuations would leave the simulation's thread.
            async Task ChangedAsync() => await changed;
            await ChangedAsync().WaitAsync(end - Now, Time).Quietly();
            if (!changed.IsCompleted)
            {
                // Timers round down to milliseconds, so waiting for the remainder would spin.
                return;
            }
        }
    }

    bool IManagersListener.OnStarted(BrokerIdentity self)
    {
        _isReportDue = true;
        if (Self?.Epoch == self.Epoch)
        {
            return false;
        }

        // Until the epoch is stored, the broker serves no requests.
        using (Outgoing.Defer())
        {
            foreach (Replica replica in _replicas.Values)
            {
                replica.Forget();
            }
        }

        // Connections to leaders begin with the epoch.
        foreach (LeaderLink leader in _leaders.Values)
        {
            _ = leader.DisposeAsync().AsTask();
        }

        _leaders.Clear();
        _followed.Clear();
        _directory.SaveEpoch(self.Epoch);
        Volatile.Write(ref _metadata, StreamsMetadata.Empty);
        Self = self;
        LogStarted(_logger, self.Id, self.Epoch);
        return true;
    }

    void IManagersListener.OnMetadata(StreamsMetadata metadata)
    {
        if (!HasFailed)
        {
            Apply(metadata);
        }

        OnBrokers(metadata);
        if (Self is { } self && metadata.IsAlive(self.Id) && !Metadata.IsAlive(self.Id))
        {
            LogAlive(_logger, self.Id);
        }

        bool isFirst = ReferenceEquals(Metadata, StreamsMetadata.Empty);
        Volatile.Write(ref _metadata, metadata);
        if (isFirst || ListUnassignedLogs().Any())
        {
            _isReportDue = true;
        }

        foreach ((int suspect, long epoch) in _suspects)
        {
            if (!metadata.IsAlive(suspect) || metadata.Brokers[suspect].Record.Epoch != epoch)
            {
                _suspects.TryRemove(suspect, out _);
            }
        }

        Interlocked.Exchange(ref _changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
    }

    private void Apply(StreamsMetadata metadata)
    {
        StreamsMetadata before = _hasLeftovers ? StreamsMetadata.Empty : Metadata;
        TakeBack(before, metadata);
        NoteMoves(before, metadata);
        foreach (Topic topic in metadata.Topics.Values)
        {
            if (!ReferenceEquals(before.Find(topic.Id), topic))
            {
                Learn(topic, before.Find(topic.Id));
            }
        }

        foreach (PartitionLog log in _directory.Logs)
        {
            if (metadata.Deleted.Contains(log.Id.Topic))
            {
                Delete(log.Id);
            }
        }

        DeleteReassigned(before, metadata);

        if (!_hasLooked)
        {
            _hasLooked = true;
            ReportUnknown(metadata);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (!HasFailed)
        {
            await Managers.StopAsync();
        }

        await Managers.DisposeAsync();
        foreach (ITimer timer in _timers)
        {
            await timer.DisposeAsync();
        }

        Try("compaction", Cleaner, static cleaner => cleaner.Dispose());
        _stopping.Cancel();
        await _repair.Idle;
        _stopping.Dispose();
        foreach (LeaderLink leader in _leaders.Values)
        {
            await leader.DisposeAsync();
        }

        using (Outgoing.Defer())
        {
            foreach (Replica replica in _replicas.Values)
            {
                replica.Forget();
            }
        }

        _directory.Dispose();
    }

    // After a restore from a backup there may be records of topics that are newer than the backup.
    private void ReportUnknown(StreamsMetadata metadata)
    {
        PartitionId[] unknown = [.. _directory.Logs.Select(static l => l.Id).Where(l => metadata.Find(l.Topic) is null)];
        if (unknown.Length > 0)
        {
            LogUnknown(_logger, _options.Directory, unknown.Length, unknown[0]);
        }
    }

    private void Learn(Topic topic, Topic? before)
    {
        ImmutableArray<PartitionState> known = ReferenceEquals(before?.Settings, topic.Settings) ? before.Partitions : [];
        for (int i = 0; i < topic.Partitions.Length; i++)
        {
            if ((i >= known.Length || !ReferenceEquals(known[i], topic.Partitions[i])) && topic.Partitions[i].Replicas.Contains(Self!.Id))
            {
                var id = new PartitionId(topic.Id, i);
                Replica replica = _replicas.GetOrAdd(id, static (id, me) => me.NewReplica(id), this);
                try
                {
                    replica.Learn(Self, topic);
                    Follow(replica);
                }
                catch (Exception e)
                {
                    NoteError($"the replica of {topic.Name}-{i}", e);
                }

                _isReportDue |= topic.Partitions[i].Leader == PartitionState.NoLeader;
            }
        }
    }

    private Replica NewReplica(PartitionId id) => new(_directory.Get(id), () => Now)
    {
        StandingOf = broker => Metadata.Brokers.GetValueOrDefault(broker)?.Standing ?? BrokerStanding.Active,
    };

    // One connection to each broker that leads something here.
    private void Follow(Replica replica)
    {
        int? leader = replica.LeaderToFollow;
        if (_followed.TryGetValue(replica.Id, out int before))
        {
            if (before == leader)
            {
                replica.Follow(_leaders[before]);
                return;
            }

            _leaders[before].Remove(replica);
            _followed.Remove(replica.Id);
            replica.Follow(null);
        }

        if (leader is { } next)
        {
            if (!_leaders.TryGetValue(next, out LeaderLink? link))
            {
                _leaders[next] = link = new LeaderLink(this, Self!, next, _throttle, _logger);
            }

            _followed[replica.Id] = next;
            link.Add(replica);
        }
    }

    private void Delete(PartitionId id)
    {
        Leave(id);
        _directory.GivenAway.Remove([id]);
        _directory.Moves.Remove(id);
        _directory.Delete(id);
    }

    private void Leave(PartitionId id)
    {
        if (_replicas.TryRemove(id, out Replica? replica))
        {
            replica.Forget();
            if (_followed.Remove(id, out int leader))
            {
                _leaders[leader].Remove(replica);
            }
        }
    }

    private string NameOf(PartitionId id) => Metadata.Find(id.Topic) is { } topic ? $"{topic.Name}-{id.Index}" : id.ToString();

    // Called on any thread, possibly under a lock: the next tick stops the replicas.
    private void Fail(Exception error)
    {
        Faults.Raise(
            new FaultKey(BrokerFault.Types.Kind.DiskFailed), $"{error.Message}; repair or replace {Directory}, and restart swarmd");
        _failed.TrySetException(error);
    }

    [LoggerMessage(EventId = 2613, Level = LogLevel.Information, Message = "This node is broker {Broker} (epoch {Epoch})")]
    private static partial void LogStarted(ILogger logger, int broker, long epoch);

    [LoggerMessage(EventId = 7401, Level = LogLevel.Debug, Message = "The managers list broker {Broker} as running")]
    private static partial void LogAlive(ILogger logger, int broker);

    [LoggerMessage(
        EventId = 2616,
        Level = LogLevel.Warning,
        Message =
            "{Directory} has {Count} partitions of topics that the cluster does not know, the first one {Partition}. Their files are kept; "
            + "delete those that start with its name if they are not needed")]
    private static partial void LogUnknown(ILogger logger, string directory, int count, PartitionId partition);
}
