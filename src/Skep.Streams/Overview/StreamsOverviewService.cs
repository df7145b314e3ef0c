using Grpc.Core;
using Skep.Api;
using Skep.Streams.Managers;
using Skep.Streams.Monitoring;
using Skep.V1;

namespace Skep.Streams.Overview;

/// <summary>Shows brokers, topics, partitions and consumer groups in pages, from what the managers know. It queries no broker.</summary>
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

    public override Task<StreamsStatus> Status(StreamsStatusRequest request, ServerCallContext context) =>
        Task.FromResult(streams.Findings().OfCluster());

    public override Task<TopicRows> Topics(OverviewRequest request, ServerCallContext context) =>
        Task.FromResult(new TopicList(streams.Metadata, streams.Mover.SizeOf).Topics(PagingOf(request)));

    public override Task<PartitionRows> Partitions(PartitionRowsRequest request, ServerCallContext context) => Task.FromResult(
        new TopicList(streams.Metadata, streams.Mover.SizeOf).Partitions(request.Topic, new(request.Search, request.Offset, request.Limit))
        ?? throw new RpcException(new(StatusCode.NotFound, "there is no topic of this name")));

    public override Task<ConsumerGroupRows> Groups(OverviewRequest request, ServerCallContext context) =>
        Task.FromResult(streams.Groups.Rows(PagingOf(request)));

    private static Paging PagingOf(OverviewRequest request) => new(request.Search, request.Offset, request.Limit);
}
