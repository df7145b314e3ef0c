using Skep.Streams.Brokers;
using Skep.Streams.Replication;

namespace Skep.Streams.Tests.Brokers;

public sealed class Followers_that_cannot_take_records
{
    [Fact]
    public void Get_none_while_their_disk_is_full()
    {
        var partition = new ReplicatedPartition(3);
        partition.Send(Batches.Of("a"));
        ReplicaRequest request = partition[2].NextRequest()!;

        LeaderResponse? answer = partition.Leader.BuildResponse(request with { IsFull = true }, new byte[1000], out int length);

        Assert.Equal((true, 0), (answer?.HasMore, length));
        partition.Leader.BuildResponse(request, new byte[1000], out length);
        Assert.NotEqual(0, length);
    }
}
