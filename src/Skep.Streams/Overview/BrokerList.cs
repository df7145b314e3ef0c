using Skep.Api;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Overview;

/// <summary>The list of brokers. Pure.</summary>
internal static class BrokerList
{
    /// <summary>One page.</summary>
    public static BrokerRows Of(
        StreamsMetadata metadata, Func<int, DiskCapacity?> capacityOf, Func<string, string> nameOfNode, Paging paging)
    {
        var found = metadata.Brokers.Values
            .Select(b => Row(b, capacityOf(b.Id) ?? default, nameOfNode(b.NodeId)))
            .Where(b => paging.Matches($"{b.Id}", b.NodeName, b.Address, b.Rack))
            .ToDictionary(static b => b.Id);
        foreach (PartitionState partition in metadata.Topics.Values.SelectMany(static t => t.Partitions))
        {
            foreach (int broker in partition.Replicas)
            {
                if (found.TryGetValue(broker, out BrokerRow? row))
                {
                    row.Replicas++;
                    row.Leaders += partition.Leader == broker ? 1u : 0;
                }
            }
        }

        return new()
        {
            Rows = { paging.Page(found.Values.OrderBy(static b => b.Alive).ThenBy(static b => b.Id)) },
            Total = (uint)found.Count,
        };
    }

    private static BrokerRow Row(Broker broker, DiskCapacity capacity, string nodeName) => new()
    {
        Id = broker.Id,
        NodeId = broker.NodeId,
        NodeName = nodeName,
        Address = $"{HostOf(broker.Start.ClientsHost)}:{broker.Start.ClientsPort}",
        Rack = broker.Start.Rack,
        Alive = broker.Record.IsAlive,
        Standing = broker.Standing,
        DiskTotalBytes = capacity.TotalBytes,
        DiskFreeBytes = capacity.FreeBytes,
    };

    private static string HostOf(string host) => host.Length == 0 ? "127.0.0.1" : host.Contains(':') ? $"[{host.Trim('[', ']')}]" : host;
}
