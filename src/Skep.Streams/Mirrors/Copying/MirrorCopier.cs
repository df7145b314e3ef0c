using System.Net;
using Skep.Kafka;
using Skep.Streams.Brokers;
using Skep.Streams.Metadata;
using Skep.Streams.Mirrors.Source;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Mirrors.Copying;

/// <summary>A broker's part of a mirror: it finds the source's leaders of the partitions that it leads, and fetches from each.</summary>
internal sealed class MirrorCopier(MirrorSpec spec, LocalBroker broker, SourceDialer dial)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly CopyFaults _faults = new(broker);
    private volatile ILookup<DnsEndPoint, CopyAssignment> _assigned = Array.Empty<CopyAssignment>().ToLookup(static a => a.SourceLeader);

    /// <summary>Copies for all mirrors, until the result is disposed of.</summary>
    public static MirrorLoop Start(LocalBroker broker, SourceDialer dial) => new(
        () => broker.HasFailed ? [] : broker.Metadata.Mirrors.ByName.Values,
        new Workers<MirrorSpec>((spec, ct) => new MirrorCopier(spec, broker, dial).RunAsync(ct), e => broker.NoteError("a mirror", e)),
        broker.Time);

    private async Task RunAsync(CancellationToken ct)
    {
        using var client = new SourceClient(spec.Source, dial, broker.Time);
        var fetchers = new Workers<DnsEndPoint>(FetchAsync, e => broker.NoteError($"a fetcher of mirror {spec.Name}", e));
        try
        {
            while (true)
            {
                Led[] led = [.. ListLed()];
                _faults.Publish([.. led.Select(static p => p.Id)]);
                _assigned = (led.Length == 0 ? [] : await AssignAsync(client, led, ct)).ToLookup(static a => a.SourceLeader);
                fetchers.Keep([.. _assigned.Select(static a => a.Key)]);
                if (led.Length > 0)
                {
                    // The lag and the groups' offsets follow the reported ends.
                    broker.ReportSoon();
                }

                await Task.Delay(Period, broker.Time, ct);
            }
        }
        finally
        {
            await fetchers.DisposeAsync();
            _faults.Publish([]);
        }
    }

    private async Task FetchAsync(DnsEndPoint leader, CancellationToken ct)
    {
        using var client = new SourceClient(spec.Source, dial, broker.Time);
        await new SourceFetcher(leader, client, broker, _faults).RunAsync(() => _assigned[leader], ct);
    }

    // The epochs come from metadata in which the topic is mirrored, so nothing is appended after a promotion.
    private IEnumerable<Led> ListLed() =>
        from copy in broker.Metadata.TopicsOf(spec.Name)
        where copy.Mirrored.Truncation.Length == 0
        from partition in copy.Topic.Partitions.Index()
        where partition.Item.Leader == broker.Self?.Id
        select new Led(
            new PartitionId(copy.Topic.Id, partition.Index), partition.Item.LeaderEpoch, copy.Topic, Wire.Id(copy.Mirrored.SourceTopic));

    private async Task<List<CopyAssignment>> AssignAsync(SourceClient client, Led[] led, CancellationToken ct)
    {
        MetadataResponse metadata;
        try
        {
            metadata = await client.MetadataAsync(led.Select(static p => p.Topic.Name).Distinct(), ct);
        }
        catch (IOException e)
        {
            Array.ForEach(led, p => _faults.Fail(p.Id, e.Message));
            return [];
        }

        Dictionary<int, DnsEndPoint> brokers = SourceClient.BrokersOf(metadata);
        ILookup<(Guid, int), MetadataPartition> partitions = metadata.Topics
            .SelectMany(static t => t.Partitions, static (t, p) => (t.TopicId, Partition: p))
            .ToLookup(static p => (p.TopicId, p.Partition.Index), static p => p.Partition);
        var assignments = new List<CopyAssignment>();
        foreach ((PartitionId id, int epoch, Topic topic, Guid sourceTopic) in led)
        {
            MetadataPartition? source = partitions[(sourceTopic, id.Index)].FirstOrDefault();
            if (source is not null && brokers.TryGetValue(source.LeaderId, out DnsEndPoint? leader))
            {
                bool isCompacted = topic.Settings.Given.GetValueOrDefault("cleanup.policy", "") is not ("" or "delete");
                assignments.Add(new CopyAssignment(id, epoch, topic.Name, isCompacted, sourceTopic, leader, source.LeaderEpoch));
            }
            else
            {
                _faults.Fail(id, source is null ? "the source no longer lists the topic that was copied" : "it has no leader there");
            }
        }

        return assignments;
    }

    private readonly record struct Led(PartitionId Id, int Epoch, Topic Topic, Guid SourceTopic);
}
