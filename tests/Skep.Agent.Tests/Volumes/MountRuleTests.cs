using Skep.Agent.Volumes;
using Skep.V1;
using Kind = Skep.V1.BindSource.Types.Kind;

namespace Skep.Agent.Tests.Volumes;

// Times are in seconds. The disk was made at 10 and its directory at 20, and a task last started with it at 30.
public sealed class MountRuleTests
{
    private static readonly BindSource Use = new(Directory("/srv/disk", mountCreatedAt: 10, createdAt: 20))
    {
        UsedAt = new() { Seconds = 30 },
    };

    [Theory]
    [InlineData("/", 1, 5)] // the old copy beneath the mount
    [InlineData("/", 1, 40)] // some program has created the directory there
    [InlineData("/", 10, 5)] // an installer has made both file systems within a second
    [InlineData("/srv/disk", 2, 5)] // an earlier disk
    [InlineData("/srv/disk", 35, 40)] // a newer one
    [InlineData("/srv/disk/a", 35, 35)] // a disk that hides it
    [InlineData("/mnt", 35, 40)] // a link to a copy
    public void Another_file_system_is_a_change(string mountPoint, int mountCreatedAt, int createdAt) =>
        Assert.True(MountRule.HasChanged(Directory(mountPoint, mountCreatedAt, createdAt), Use));

    [Theory]
    [InlineData("/srv/disk", 10, 20)]
    [InlineData("/srv/disk", 10, 40)] // the directory was replaced
    [InlineData("/mnt", 10, 20)] // a link to the disk's new place
    [InlineData("", 0, 5)] // the mounts cannot be read
    public void The_same_file_system_is_not(string mountPoint, int mountCreatedAt, int createdAt) =>
        Assert.False(MountRule.HasChanged(Directory(mountPoint, mountCreatedAt, createdAt), Use));

    [Theory]
    [InlineData("/srv")]
    [InlineData("/srv/disk")]
    public void A_network_file_system_differs_from_a_disk_and_not_from_itself(string mountPoint)
    {
        var shared = new BindSource { Kind = Kind.Other, IsSharedOrInMemory = true, MountPoint = mountPoint };

        Assert.True(MountRule.HasChanged(shared, Use));
        Assert.True(MountRule.HasChanged(Use, shared));
        Assert.False(MountRule.HasChanged(shared, shared));
    }

    [Theory]
    [InlineData(2, 40, true)]
    [InlineData(2, 20, false)] // FAT was mounted again
    [InlineData(1, 40, false)] // the used directory was deleted
    public void A_directory_is_replaced_by_one_with_another_inode_and_birth_time(ulong inode, int createdAt, bool isReplaced)
    {
        var found = new BindSource(Directory("/srv/disk", mountCreatedAt: 10, createdAt)) { Inode = inode };

        Assert.Equal(isReplaced, MountRule.IsReplaced(found, new(Use) { Inode = 1 }));
    }

    [Fact]
    public void A_file_is_not_checked() => Assert.False(MountRule.HasChanged(new() { Kind = Kind.Other, MountPoint = "/" }, Use));

    [Theory]
    [InlineData("/", true)]
    [InlineData("/srv/disk", false)]
    public void Without_birth_times_the_mount_point_decides(string mountPoint, bool hasChanged)
    {
        var found = new BindSource { Kind = Kind.Directory, MountPoint = mountPoint };

        Assert.Equal(hasChanged, MountRule.HasChanged(found, new() { MountPoint = "/srv/disk" }));
    }

    [Theory]
    [InlineData(40, 50, true)]
    [InlineData(25, 50, false)] // it was made before the last use, in a copy that the mount has hidden since
    [InlineData(25, 26, true)] // the clock was set back
    [InlineData(-1_000, 26, false)] // and the file is left over
    [InlineData(25, -1_000, false)] // a machine without a battery has booted with the clock at its start
    public void A_file_accepts_the_change_if_it_is_newer_than_the_last_use(int modifiedAt, int now, bool isAccepted)
    {
        Assert.Equal(isAccepted, MountRule.IsAcceptFileCurrent(At(modifiedAt), Use.UsedAt.ToDateTimeOffset(), At(now)));

        static DateTimeOffset At(int seconds) => DateTimeOffset.FromUnixTimeSeconds(seconds);
    }

    private static BindSource Directory(string mountPoint, int mountCreatedAt, int createdAt) => new()
    {
        Path = "/srv/disk/a",
        Kind = Kind.Directory,
        CreatedAt = new() { Seconds = createdAt },
        MountPoint = mountPoint,
        MountCreatedAt = new() { Seconds = mountCreatedAt },
    };
}
