using Microsoft.Extensions.Logging;
using Skep.Streams.Metadata;
using Skep.Streams.Storage;
using Skep.V1;
using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Streams.Brokers;

/// <summary>Identifies a fault of a broker.</summary>
/// <param name="Kind">What is wrong.</param>
/// <param name="Partition">Where; null for the whole broker.</param>
/// <param name="From">The first offset that is affected.</param>
/// <param name="To">The offset after the last one.</param>
/// <param name="Peer">The other broker that is involved.</param>
internal readonly record struct FaultKey(Kind Kind, PartitionId? Partition = null, long From = 0, long To = 0, int Peer = 0);

/// <summary>The faults that a broker has found. Each is logged, counted for the metrics, and reported to the managers.</summary>
/// <param name="nameOf">Names a partition as users know it.</param>
internal sealed partial class BrokerFaults(TimeProvider time, Func<PartitionId, string> nameOf, ILogger logger)
{
    /// <summary>The most replicas without their first records that a broker reports at a time.</summary>
    public const int MaxMissingFirstRecords = 500;

    /// <summary>The most partitions whose leader lacks their first records that a broker reports at a time.</summary>
    public const int MaxLeaderLacksFirstRecords = 100;

    private const int MaxFaults = 1_000;
    private static readonly TimeSpan KeepResolved = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<FaultKey, Entry> _faults = [];
    private readonly Dictionary<Kind, long> _totals = [];
    private int _version;
    private long _lastLogged;

    /// <summary>Rises with each change.</summary>
    public int Version => Volatile.Read(ref _version);

    /// <summary>Records a fault, unless it is active already.</summary>
    public void Raise(FaultKey key, string detail)
    {
        if (Add(key, detail, isResolved: false))
        {
            LogRaised(logger, Describe(key), detail);
        }
    }

    /// <summary>Marks a fault as resolved, if it is active.</summary>
    /// <param name="how">What has resolved it; null if another fault replaces it, so that it is dropped.</param>
    public void Resolve(FaultKey key, string? how)
    {
        lock (_gate)
        {
            if (!_faults.TryGetValue(key, out Entry? entry) || entry.Resolved is not null)
            {
                return;
            }

            _version++;
            if (how is null)
            {
                _faults.Remove(key);
                return;
            }

            _faults[key] = entry with { Detail = $"{entry.Detail}; {how}", Resolved = time.GetUtcNow() };
        }

        string fault = Describe(key);
        LogResolved(logger, fault, how);
    }

    /// <summary>Records an unexpected exception, after which a part of the broker restarts.</summary>
    /// <param name="part">The part, such as "the connection to broker 2".</param>
    public void Unexpected(string part, Exception error)
    {
        Add(new FaultKey(Kind.InternalError), $"{part} failed and was restarted: {error.Message}", isResolved: true);
        long now = time.GetTimestamp(), last = Volatile.Read(ref _lastLogged);
        if (last == 0 || time.GetElapsedTime(last, now) >= TimeSpan.FromSeconds(1))
        {
            // An error that repeats for each of 10,000 replicas must not flood the log.
            Volatile.Write(ref _lastLogged, now);
            LogUnexpected(logger, part, error);
        }
    }

    /// <summary>How many faults of a kind were found since the broker started.</summary>
    public long Total(Kind kind)
    {
        lock (_gate)
        {
            return _totals.GetValueOrDefault(kind);
        }
    }

    /// <summary>The active faults, and those that were resolved in the last hour.</summary>
    public List<BrokerFault> List()
    {
        lock (_gate)
        {
            DateTimeOffset oldest = time.GetUtcNow() - KeepResolved;
            foreach (FaultKey old in _faults.Where(f => f.Value.Resolved < oldest).Select(static f => f.Key).ToArray())
            {
                _faults.Remove(old);
            }

            return [.. _faults.Select(static f => new BrokerFault
            {
                Kind = f.Key.Kind,
                Partition = f.Key.Partition is { } id ? new PartitionKey { Topic = Wire.Bytes(id.Topic), Index = id.Index } : null,
                FirstOffset = f.Key.From,
                LastOffset = Math.Max(f.Key.From, f.Key.To - 1),
                Peer = f.Key.Peer,
                Detail = f.Value.Detail,
                SinceMs = f.Value.Since.ToUnixTimeMilliseconds(),
                IsResolved = f.Value.Resolved is not null,
            })];
        }
    }

    private bool Add(FaultKey key, string detail, bool isResolved)
    {
        lock (_gate)
        {
            if (_faults.GetValueOrDefault(key) is { Resolved: null })
            {
                return false;
            }

            if (_faults.Count >= MaxFaults && !_faults.ContainsKey(key))
            {
                // Resolved faults go first. Those of the whole broker go last, with those that the managers check reassignments against.
                static bool IsEssential(FaultKey key) =>
                    key.Partition is null || key.Kind is Kind.MissingFirstRecords or Kind.LeaderLacksFirstRecords;
                _faults.Remove(_faults.MinBy(static f => (f.Value.Resolved is null, IsEssential(f.Key), f.Value.Since)).Key);
            }

            DateTimeOffset now = time.GetUtcNow();
            _faults[key] = new Entry(detail, now, isResolved ? now : null);
            _totals[key.Kind] = _totals.GetValueOrDefault(key.Kind) + 1;
            _version++;
            return true;
        }
    }

    private string Describe(FaultKey key)
    {
        string partition = key.Partition is { } id ? nameOf(id) : "";
        string offsets = $"Offsets {key.From} to {key.To - 1} of {partition}";
        return key.Kind switch
        {
            Kind.DiskFull => "The streams disk is full",
            Kind.DiskFailed => "The streams disk has failed, and this broker has stopped",
            Kind.CorruptJournal => "The data directory was corrupt, so this broker may have lost records",
            Kind.CorruptRecords => $"{offsets} are corrupt or missing in this replica",
            Kind.UnavailableRecords => $"{offsets} are unavailable",
            Kind.LostRecords => $"{offsets} are lost",
            Kind.MissingFirstRecords => $"{offsets} are missing at the start of this replica",
            Kind.LeaderLacksFirstRecords => $"{offsets} are missing at the leader, broker {key.Peer}",
            Kind.CompactionFailed => $"This broker cannot compact {partition}",
            Kind.UnreachableLeader => $"This broker cannot replicate from broker {key.Peer}",
            Kind.MirrorStalled => $"This broker cannot copy {partition} from the mirror's source",
            Kind.MirrorSourceTruncated => $"{offsets} were truncated in the mirror's source",
            Kind.MirrorMissedRecords => $"{offsets} were deleted in the mirror's source before they were copied",
            _ => $"{key.Kind}",
        };
    }

    [LoggerMessage(EventId = 2651, Level = LogLevel.Error, Message = "{Fault}: {Detail}")]
    private static partial void LogRaised(ILogger logger, string fault, string detail);

    [LoggerMessage(EventId = 2652, Level = LogLevel.Information, Message = "Resolved: {Fault}; {How}")]
    private static partial void LogResolved(ILogger logger, string fault, string how);

    [LoggerMessage(EventId = 2653, Level = LogLevel.Error, Message = "Unexpected error in {Part}; restarting it")]
    private static partial void LogUnexpected(ILogger logger, string part, Exception error);

    private sealed record Entry(string Detail, DateTimeOffset Since, DateTimeOffset? Resolved);
}
