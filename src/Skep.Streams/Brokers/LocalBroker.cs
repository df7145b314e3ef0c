using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Streams.Access;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>This node's broker: its partitions, what the managers say of them, and the connections to the brokers that lead them.</summary>
internal sealed partial class LocalBroker : IManagersListener, IAsyncDisposable
{
    private static readonly TimeSpan TickPeriod = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan DecisionPatience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ServingPatience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan TidyPeriod = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DiskPeriod = TimeSpan.FromSeconds(5);

    private readonly StreamsBrokerOptions _options;
    private readonly ILogger _logger;
    private readonly DataFolder _folder;
    private readonly ConcurrentDictionary<PartitionId, Replica> _replicas = [];
    private readonly Dictionary<int, LeaderLink> _leaders = [];
    private readonly Dictionary<PartitionId, int> _followed = [];
    private readonly ITimer _ticker;
    private readonly ITimer _tidier;
    private readonly ITimer _measurer;
    private readonly MoveThrottle _throttle;
    private readonly long _started;
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<int, long> _suspects = [];
    private StreamsMetadata _metadata = StreamsMetadata.Empty;
    private bool _hasLooked;

    private int _clientsPort;
    private int _peersPort;

    /// <param name="options">How the node is a broker.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">Where messages go.</param>
    /// <exception cref="IOException">The data folder cannot be used.</exception>
    /// <exception cref="InvalidDataException">The data folder is damaged, or of a later version.</exception>
    public LocalBroker(StreamsBrokerOptions options, TimeProvider time, ILogger logger)
    {
        (_options, Time, _logger, _started) = (options, time, logger, time.GetTimestamp());
        Faults = new BrokerFaults(time, NameOf, logger);
        _folder = DataFolder.Open(new PosixDisk(options.Folder), Fail);
        _folder.Journal.AfterRound = Outgoing.Send;
        Managers = new ManagersLink(options.ConnectManagers, this, logger);
        Guard = new AccessGuard(() => Metadata.Access, time, logger);
        _ticker = time.CreateTimer(static me => ((LocalBroker)me!).Tick(), this, TickPeriod, TickPeriod);
        _tidier = time.CreateTimer(static me => ((LocalBroker)me!).Tidy(), this, TidyPeriod, TidyPeriod);
        _measurer = time.CreateTimer(static me => ((LocalBroker)me!).TellDisk(), this, DiskPeriod, DiskPeriod);
        _throttle = new MoveThrottle(options.MoveBytesPerSecond, () => Now, () => DiskRoom.Of(options.Folder));
    }

    public TimeProvider Time { get; }

    /// <summary>The time since the broker's process began.</summary>
    public TimeSpan Now => Time.GetElapsedTime(_started);

    public ManagersLink Managers { get; }

    /// <summary>The faults that this broker has found.</summary>
    public BrokerFaults Faults { get; }

    /// <summary>Decides what clients may do.</summary>
    public AccessGuard Guard { get; }

    /// <summary>Who the broker is; null until the managers have registered it.</summary>
    public BrokerIdentity? Self { get; private set; }

    /// <summary>What the managers have agreed on, as far as it is known here.</summary>
    public StreamsMetadata Metadata => Volatile.Read(ref _metadata);

    public ICollection<Replica> Replicas => _replicas.Values;

    public string Folder => _options.Folder;

    /// <summary>Whether the disk has failed.</summary>
    public bool HasFailed => _failed.Task.IsCompleted;

    /// <summary>Called with new metadata before clients hear of them.</summary>
    public Action<StreamsMetadata> OnBrokers { get; set; } = static _ => { };

    /// <summary>Fails when the disk has.</summary>
    public Task Failure => _failed.Task;

    /// <inheritdoc/>
    BrokerStart IManagersListener.Start => new()
    {
        Folder = Wire.Bytes(_folder.Id),
        FolderEpoch = _folder.Epoch,
        Epoch = Self?.Epoch ?? 0,
        ClientsHost = _options.AdvertisedHost ?? "",
        ClientsPort = _clientsPort,
        PeersAddress = $"{_options.PeersHost}:{_peersPort}",
        Rack = _options.Rack,
        Loopback = Loopback.Id,
        Level = StreamsLevel.Supported,
        GivenAway = { _folder.GivenAway.All.Select(Key) },
    };

    /// <summary>Registers with the managers, with the ports that are listened on.</summary>
    public void Start(int clientsPort, int peersPort)
    {
        (_clientsPort, _peersPort) = (clientsPort, peersPort);
        Managers.Start();
    }

    /// <summary>This broker's copy of a partition; null if it has none.</summary>
    public Replica? Find(PartitionId id) => _replicas.GetValueOrDefault(id);

    /// <summary>Returns when this broker knows the metadata and serves, or after some time.</summary>
    /// <returns>Whether it serves.</returns>
    public async Task<bool> WaitUntilServingAsync()
    {
        bool Serves(StreamsMetadata metadata) => Self is { } self && metadata.IsAlive(self.Id);
        await WaitForAsync(Serves, ServingPatience);
        return Serves(Metadata);
    }

    /// <summary>
    /// Returns when the managers have decided about the brokers whose connections to this one have broken, or after some time. Clients
    /// that ask who leads would get the dead one otherwise, and ask again only a second later.
    /// </summary>
    public Task WaitForDecisionAsync() => _suspects.IsEmpty
        ? Task.CompletedTask
        : WaitForAsync(m => !_suspects.Any(s => m.IsAlive(s.Key) && m.Brokers[s.Key].Record.Epoch == s.Value), DecisionPatience);

    /// <summary>A connection to another broker has broken, or is there again.</summary>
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

    /// <summary>Returns when the metadata are as wanted, or the time is over.</summary>
    public async Task WaitForAsync(Func<StreamsMetadata, bool> wanted, TimeSpan patience)
    {
        TimeSpan end = Now + patience;
        while (true)
        {
            Task changed = Volatile.Read(ref _changed).Task;
            if (wanted(Metadata) || end <= Now)
            {
                return;
            }

            await changed.WaitAsync(end - Now, Time).Quietly();
        }
    }

    /// <inheritdoc/>
    bool IManagersListener.OnStarted(BrokerIdentity self)
    {
        if (Self?.Epoch == self.Epoch)
        {
            return false;
        }

        // Until the epoch is stored, the broker serves nobody.
        foreach (Replica replica in _replicas.Values)
        {
            replica.Forget();
        }

        Outgoing.Send();

        // Connections to leaders begin with the epoch.
        foreach (LeaderLink leader in _leaders.Values)
        {
            _ = leader.DisposeAsync().AsTask();
        }

        _leaders.Clear();
        _followed.Clear();
        _folder.SaveEpoch(self.Epoch);
        Volatile.Write(ref _metadata, StreamsMetadata.Empty);
        Self = self;
        LogStarted(_logger, self.Id, self.Epoch);
        return true;
    }

    /// <inheritdoc/>
    void IManagersListener.OnMetadata(StreamsMetadata metadata)
    {
        StreamsMetadata before = _hasLeftovers ? StreamsMetadata.Empty : Metadata;
        TakeBack(before, metadata);
        foreach (Topic topic in metadata.Topics.Values)
        {
            if (!ReferenceEquals(before.Find(topic.Id), topic))
            {
                Learn(topic);
            }
        }

        foreach (PartitionLog log in _folder.Logs)
        {
            if (metadata.Deleted.Contains(log.Id.Topic))
            {
                Delete(log.Id);
            }
        }

        GiveAway(before, metadata);

        if (!_hasLooked)
        {
            _hasLooked = true;
            TellUnknown(metadata);
        }

        OnBrokers(metadata);
        Volatile.Write(ref _metadata, metadata);
        foreach ((int suspect, long epoch) in _suspects)
        {
            if (!metadata.IsAlive(suspect) || metadata.Brokers[suspect].Record.Epoch != epoch)
            {
                _suspects.TryRemove(suspect, out _);
            }
        }

        Interlocked.Exchange(ref _changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
    }

    public async ValueTask DisposeAsync()
    {
        if (!HasFailed)
        {
            await Managers.StopAsync();
        }

        await Managers.DisposeAsync();
        await _ticker.DisposeAsync();
        await _tidier.DisposeAsync();
        await _measurer.DisposeAsync();
        foreach (LeaderLink leader in _leaders.Values)
        {
            await leader.DisposeAsync();
        }

        foreach (Replica replica in _replicas.Values)
        {
            replica.Forget();
        }

        Outgoing.Send();
        _folder.Dispose();
    }

    // After a restore from a backup there may be records of topics that are younger than the backup.
    private void TellUnknown(StreamsMetadata metadata)
    {
        PartitionId[] unknown = [.. _folder.Logs.Select(static l => l.Id).Where(l => metadata.Find(l.Topic) is null)];
        if (unknown.Length > 0)
        {
            LogUnknown(_logger, _options.Folder, unknown.Length, unknown[0]);
        }
    }

    private void Learn(Topic topic)
    {
        for (int i = 0; i < topic.Partitions.Length; i++)
        {
            if (topic.Partitions[i].Replicas.Contains(Self!.Id))
            {
                var id = new PartitionId(topic.Id, i);
                Replica replica = _replicas.GetOrAdd(id, static (id, me) => new Replica(me._folder.Get(id), () => me.Now), this);
                replica.Learn(Self, topic);
                Follow(replica);
            }
        }
    }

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
                _leaders[next] = link = new LeaderLink(() => Self!, next, DialAsync, Suspect, _throttle, _logger);
            }

            _followed[replica.Id] = next;
            link.Add(replica);
        }
    }

    /// <summary>Connects to another broker.</summary>
    /// <exception cref="IOException">It cannot be reached.</exception>
    public Task<Stream> DialAsync(int broker, CancellationToken ct) => Metadata.Brokers.TryGetValue(broker, out Metadata.Broker? known)
        ? _options.DialPeer(known.NodeId, known.Start.PeersAddress, ct)
        : throw new IOException($"broker {broker} is not known here yet");

    private void Delete(PartitionId id)
    {
        Leave(id);
        _folder.GivenAway.Remove([id]);
        _folder.Delete(id);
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

    private void Tick()
    {
        TimeSpan now = Now;
        foreach (Replica replica in _replicas.Values)
        {
            if (replica.Tick(now) is { } change)
            {
                var asked = new InSyncChange
                {
                    Topic = Wire.Bytes(replica.Id.Topic),
                    Index = replica.Id.Index,
                    Leader = change.Leader,
                    LeaderEpoch = change.LeaderEpoch,
                    Version = change.Version,
                };
                asked.InSync.AddRange(change.InSync.Select(static m => new BrokerEpoch { Broker = m.Broker, Epoch = m.BrokerEpoch }));
                Managers.Send(new BrokerMessage { InSync = asked });
            }
        }

        Outgoing.Send();
    }

    private void Tidy()
    {
        try
        {
            long nowMs = Time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (Replica replica in _replicas.Values)
            {
                replica.Tidy(nowMs);
            }

            _folder.Journal.EndFile();
        }
        catch (IOException e)
        {
            LogNotTidied(_logger, e.Message);
        }
    }

    private string NameOf(PartitionId id) => Metadata.Find(id.Topic) is { } topic ? $"{topic.Name}-{id.Index}" : id.ToString();

    private void Fail(Exception error)
    {
        LogFailed(_logger, _options.Folder, error.Message);
        _failed.TrySetException(error);
    }

    [LoggerMessage(EventId = 2613, Level = LogLevel.Information, Message = "This node is broker {Broker} (epoch {Epoch})")]
    private static partial void LogStarted(ILogger logger, int broker, long epoch);

    [LoggerMessage(EventId = 2614, Level = LogLevel.Error, Message = "The disk of {Folder} has failed, and this broker stops: {Reason}")]
    private static partial void LogFailed(ILogger logger, string folder, string reason);

    [LoggerMessage(
        EventId = 2616,
        Level = LogLevel.Warning,
        Message =
            "{Folder} has {Count} partitions of topics that the cluster does not know, the first one {Partition}. Their files are kept; "
            + "delete those that begin with its name if nobody needs them")]
    private static partial void LogUnknown(ILogger logger, string folder, int count, PartitionId partition);

    [LoggerMessage(EventId = 2615, Level = LogLevel.Warning, Message = "Old records could not be deleted: {Reason}")]
    private static partial void LogNotTidied(ILogger logger, string reason);
}
