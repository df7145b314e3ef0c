using Skep.Manager.Roles;

namespace Skep.Manager.Tests.Roles;

public sealed class SlowDiskDetectorTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(4, true)]
    [InlineData(1_000, true)]
    public void A_disk_is_slow_if_the_followers_are_done_with_each_write_several_polls_earlier(ulong pollsPerWrite, bool isSlow) =>
        Assert.Equal(isSlow, IsEverSlow(poll => ((poll / pollsPerWrite) + 1, poll / pollsPerWrite)));

    [Fact]
    public void Disks_that_are_all_slow_are_no_reason_for_a_transfer() => Assert.False(IsEverSlow(static poll => (poll / 50, poll / 50)));

    [Fact]
    public void Occasional_stalls_do_not_add_up() =>
        Assert.False(IsEverSlow(static poll => (poll, poll % 50 < SlowDiskDetector.LatePolls ? poll / 50 * 50 : poll)));

    private static bool IsEverSlow(Func<ulong, (ulong Committed, ulong Applied)> indexesAt)
    {
        var disk = new SlowDiskDetector();
        return Enumerable.Range(0, 500).Select(poll => indexesAt((ulong)poll)).Any(at => disk.IsSlow(at.Committed, at.Applied));
    }
}
