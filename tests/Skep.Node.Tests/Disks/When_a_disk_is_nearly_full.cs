using Skep.Node.Disks;

namespace Skep.Node.Tests.Disks;

public sealed class When_a_disk_is_nearly_full
{
    [Theory]
    [InlineData(100, 9, true, false)]
    [InlineData(100, 10, false, false)]
    [InlineData(100, 15, false, true)]
    [InlineData(4000, 19, true, false)]
    [InlineData(4000, 20, false, false)]
    [InlineData(4000, 30, false, true)]
    [InlineData(0, 0, false, true)]
    public void Depends_on_the_free_share_and_for_a_large_disk_on_the_free_bytes(long sizeGiB, long freeGiB, bool isFull, bool hasMargin)
    {
        var space = new DiskSpace((sizeGiB - freeGiB) << 30, freeGiB << 30);

        Assert.Equal((isFull, hasMargin), (space.IsNearlyFull, space.HasMargin));
    }

    [Fact]
    public void Is_unknown_for_a_directory_that_the_node_cannot_see() => Assert.Null(DiskSpace.Of("/no/such/data-root"));
}
