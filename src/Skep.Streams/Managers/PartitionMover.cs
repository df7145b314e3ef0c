using Microsoft.Extensions.Logging;
using Skep.Raft;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>Proposes the decisions of <see cref="BrokerStandings"/> and <see cref="Balancer"/> on the leading manager.</summary>
/// <param name="standings">The desired state of each broker.</param>
/// <param name="reports">What the brokers have reported.</param>
/// <param name="levelOfManagers">Returns the lowest feature level of any manager.</param>
internal sealed partial class PartitionMover(
    BrokerStandings standings, BrokerReports reports, Func<int?> levelOfManagers, Func<StreamsCommand, Task<Outcome>> propose,
    ILogger logger)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongPeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ShortPeriod = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private readonly Dictionary<int, (DiskCapacity Capacity, Dictionary<PartitionId, long> Sizes)> _disks = [];
    private StreamsMetadata? _seen;
    private TimeSpan _lastLook;
    private TimeSpan _lastBalance;
    private bool _isBalanced;
    private bool _isActing;

    public StartComparisonGuard StartComparison => field ??= new StartComparisonGuard(reports);

    public FirstRecordsGuard FirstRecords => field ??= new FirstRecordsGuard(reports, StartComparison);

    /// <summary>Resets the state after a leader change.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            standings.Clear();
            _disks.Clear();
        }
    }

    /// <summary>Records a broker's disk report.</summary>
    public void Measure(int broker, BrokerDisk disk)
    {
        var sizes = new Dictionary<PartitionId, long>();
        foreach (PartitionSize size in disk.Partitions)
        {
            sizes[new PartitionId(Wire.Id(size.Partition.Topic), size.Partition.Index)] = size.SizeBytes;
        }

        lock (_gate)
        {
            _disks[broker] = (new DiskCapacity(disk.TotalBytes, disk.FreeBytes), sizes);
        }
    }

    /// <summary>A broker's disk capacity; null until it has reported.</summary>
    public DiskCapacity? CapacityOf(int broker)
    {
        lock (_gate)
        {
            return _disks.TryGetValue(broker, out (DiskCapacity Capacity, Dictionary<PartitionId, long>) disk) ? disk.Capacity : null;
        }
    }

    /// <summary>The bytes of a partition on a broker; 0 if the broker has not reported.</summary>
    public long SizeOf(PartitionId partition, int broker)
    {
        lock (_gate)
        {
            return _disks.GetValueOrDefault(broker).Sizes?.GetValueOrDefault(partition) ?? 0;
        }
    }

    /// <summary>Evaluates every second, and soon after each change.</summary>
    public void Tick(StreamsMetadata metadata, TimeSpan now)
    {
        List<StreamsCommand> commands;
        lock (_gate)
        {
            if (_isActing || now - _lastLook < (ReferenceEquals(metadata, _seen) ? Period : ShortPeriod))
            {
                return;
            }

            bool isNew = !ReferenceEquals(metadata, _seen);
            (_seen, _lastLook) = (metadata, now);
            commands = standings.Look(metadata, now);
            commands.AddRange(reports.DueElections(metadata));
            if (StreamsLevel.Wanted(metadata, levelOfManagers()) is var level && level != metadata.Level)
            {
                commands.Add(new StreamsCommand { SetLevel = level });
            }

            if (commands.Count == 0 && (isNew || !_isBalanced || now - _lastBalance >= LongPeriod))
            {
                _lastBalance = now;
                HashSet<int> unreachable = reports.Unreachable(metadata);
                var views = metadata.Brokers.Keys.ToDictionary(static b => b, b => new BrokerView(
                    standings.IsSteady(b, now) && !unreachable.Contains(b), standings.IsGone(b, now), CapacityOf(b)));
                Dictionary<PartitionId, long> sizes = Sizes();
                commands.AddRange(Balancer.Next(
                    metadata, views, p => sizes.GetValueOrDefault(p), (p, target) => FirstRecords.WouldLoseRecords(metadata, p, target),
                    (p, broker) => StartComparison.RecordsThatLeaderLacks(metadata, p, broker)));
                _isBalanced = commands.Count == 0;
            }

            _isActing = commands.Count > 0;
        }

        if (commands.Count > 0)
        {
            _ = ActAsync(commands);
        }
    }

    private void LogMoves(List<StreamsCommand> commands)
    {
        if (!logger.IsEnabled(LogLevel.Information))
        {
            return;
        }

        foreach (ChangeStanding change in commands.Where(static c => c.Standing is not null).Select(static c => c.Standing))
        {
            LogStanding(logger, change.Broker, change.Standing);
        }

        foreach ((string reason, int count) in commands.Where(static c => c.Move is not null).CountBy(static c => c.Move.Reason))
        {
            LogMoves(logger, count, reason);
        }
    }

    // The largest replica of each partition.
    private Dictionary<PartitionId, long> Sizes()
    {
        var sizes = new Dictionary<PartitionId, long>();
        foreach ((PartitionId partition, long bytes) in _disks.Values.SelectMany(static d => d.Sizes))
        {
            sizes[partition] = Math.Max(bytes, sizes.GetValueOrDefault(partition));
        }

        return sizes;
    }

    private async Task ActAsync(List<StreamsCommand> commands)
    {
        try
        {
            LogMoves(commands);
            await Task.WhenAll(commands.Select(propose));
        }
        catch (Exception e) when (e is NotLeaderException or ProposalLostException or LogFullException or ObjectDisposedException)
        {
            // The next leader reaches the same decision.
        }
        finally
        {
            lock (_gate)
            {
                _isActing = false;
            }
        }
    }

    [LoggerMessage(
        EventId = 2643, Level = LogLevel.Information, Message = "Moving replicas or leaders of {Count} partitions: {Reason}")]
    private static partial void LogMoves(ILogger logger, int count, string reason);

    [LoggerMessage(EventId = 2644, Level = LogLevel.Information, Message = "Broker {Broker} is now {Standing}")]
    private static partial void LogStanding(ILogger logger, int broker, BrokerStanding standing);
}
