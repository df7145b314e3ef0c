using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Streams.Brokers;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Monitoring;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Overview;

/// <summary>Shows brokers, topics, partitions and consumer groups in pages, from what the managers know, and creates topics.</summary>
/// <param name="streams">The managers' side of streams.</param>
public sealed class StreamsOverviewService(StreamsService streams, Func<string, string> nameOfNode) : StreamsOverview.StreamsOverviewBase
{
    public override Task<BrokerRows> Brokers(OverviewRequest request, ServerCallContext context)
    {
        BrokerRows page = BrokerList.Of(streams.Metadata, streams.Mover.CapacityOf, nameOfNode, PagingOf(request));
        StreamsFindings findings = streams.Findings();
        foreach (BrokerRow row in page.Rows)
        {
            row.DiskFault = findings.DiskFaultOf(row.Id);
        }

        return Task.FromResult(page);
    }

    public override Task<StreamsStatus> Status(StreamsStatusRequest request, ServerCallContext context) => Task.FromResult(Describe());

    public override Task<TopicRows> Topics(OverviewRequest request, ServerCallContext context) =>
        Task.FromResult(new TopicList(streams.Metadata, streams.Mover.SizeOf) { RateOf = streams.Rates.Of }.Topics(PagingOf(request)));

    public override Task<PartitionRows> Partitions(PartitionRowsRequest request, ServerCallContext context)
    {
        StreamsMetadata metadata = streams.Metadata;
        PartitionRows page = new TopicList(metadata, streams.Mover.SizeOf) { RateOf = streams.Rates.Of, Ends = streams.Ends() }
            .Partitions(request.Topic, new(request.Search, request.Offset, request.Limit))
            ?? throw new RpcException(new(StatusCode.NotFound, "there is no topic of this name"));
        page.BrokerNames.Add(page.Rows.SelectMany(static r => r.Replicas.Concat(r.MovingTo)).Intersect(metadata.Brokers.Keys)
            .ToDictionary(static id => id, id => nameOfNode(metadata.Brokers[id].NodeId)));
        return Task.FromResult(page);
    }

    public override Task<ConsumerGroupRows> Groups(OverviewRequest request, ServerCallContext context)
    {
        ConsumerGroupRows page = streams.Groups.Rows(PagingOf(request));
        Dictionary<PartitionId, long> ends = streams.Ends();
        foreach (ConsumerGroupRow row in page.Rows)
        {
            if (streams.LagOf(row.Id, ends) is var (lag, _))
            {
                row.Lag = lag;
            }
        }
        return Task.FromResult(page);
    }

    public override async Task<LatestRecords> Records(LatestRecordsRequest request, ServerCallContext context)
    {
        if (streams.Metadata.Find(request.Topic) is not { } topic || (uint)request.Partition >= topic.Partitions.Length)
        {
            throw new RpcException(new(StatusCode.NotFound, "there is no such partition"));
        }
        LatestRecords? latest = await streams.ReadLatestAsync(
            topic.Partitions[request.Partition].Leader, new() { Topic = Wire.Bytes(topic.Id), Index = request.Partition });
        return latest is { Error: "" }
            ? new() { Records = { latest.Records } }
            : throw new RpcException(new(StatusCode.Unavailable, latest?.Error ?? "the partition's leader is down or runs Skep 0.2.0"));
    }

    public override async Task<CreateTopicResponse> CreateTopic(CreateTopicRequest request, ServerCallContext context)
    {
        await AccessCommands.RunAsync(streams, () => streams.Topics.CreateAsync(request));
        return new();
    }

    /// <summary>What is wrong with brokers and partitions.</summary>
    public StreamsStatus Describe() => streams.Findings().OfCluster();

    /// <summary>The IDs of the nodes whose brokers should run and do not.</summary>
    public IEnumerable<string> NodesOfDownBrokers() => streams.Metadata.Brokers.Values
        .Where(static b => !b.Record.IsAlive && b.Standing != BrokerStanding.Removed).Select(static b => b.NodeId);

    /// <summary>The lag of a consumer group; null while it is unknown.</summary>
    public (long Records, bool IsComplete)? LagOf(string group) => streams.LagOf(group, streams.Ends());

    private static Paging PagingOf(OverviewRequest request) => new(request.Search, request.Offset, request.Limit);
}
