using Docker.Swarmkit.V1;
using Skep.Streams.Metadata;
using Skep.Streams.Monitoring;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>What the broker measures for metrics.</summary>
internal sealed partial class LocalBroker
{
    /// <summary>What clients write and read here.</summary>
    public BrokerTraffic Traffic => field ?? LazyInitializer.EnsureInitialized(ref field, NewTraffic);

    /// <summary>Sends the next report to the managers without waiting for its period.</summary>
    public void ReportSoon() => _isReportDue = true;

    private BrokerTraffic NewTraffic() => new(() => Metadata);

    // Followers report a partition without a leader too, so that its consumer lag stays known.
    private IEnumerable<HighWatermarks> ListHighWatermarks() => _replicas.Values
        .Where(static r => r.Leads || r.State?.Leader == PartitionState.NoLeader)
        .GroupBy(static r => r.Id.Topic)
        .Select(static topic => new HighWatermarks
        {
            Topic = Wire.Bytes(topic.Key),
            Indexes = { topic.Select(static r => r.Id.Index) },
            Offsets = { topic.Select(static r => r.HighWatermark) },
            Starts = { topic.Select(static r => r.Start) },
        });

    private IEnumerable<CoveredLogs> ListCoveredLogs() => _replicas.Values
        .Where(r => r.State is { } state && StreamsLevel.IsBelowFourth(Metadata, state.Leader))
        .Select(static r => (r.Id, Epoch: r.CoveredEpoch))
        .Where(static log => log.Epoch is not null)
        .GroupBy(static log => log.Id.Topic)
        .Select(static topic => new CoveredLogs
        {
            Topic = Wire.Bytes(topic.Key),
            Indexes = { topic.Select(static log => log.Id.Index) },
            LeaderEpochs = { topic.Select(static log => log.Epoch!.Value) },
        });

    // Also those that it follows, so that the managers know of them as soon as it is elected.
    private IEnumerable<UncheckedLog> ListUncheckedLogs()
    {
        foreach ((PartitionId id, Replica replica) in _replicas)
        {
            if (replica.ComparedFollowers is { } compared)
            {
                yield return new UncheckedLog { Partition = Key(id), Compared = { compared } };
            }
        }
    }

    // On another thread, because it reads from the disk.
    void IManagersListener.OnReadLatest(ReadLatest request) => _ = Task.Run(() =>
    {
        try
        {
            LatestRecords latest = PartitionTail.Of(Find(new PartitionId(Wire.Id(request.Partition.Topic), request.Partition.Index)));
            latest.Id = request.Id;
            Managers.Send(new() { Latest = latest });
        }
        catch (Exception e)
        {
            NoteError("a read of the latest records", e);
        }
    });
}
