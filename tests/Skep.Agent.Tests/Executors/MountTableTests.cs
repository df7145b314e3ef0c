using Skep.Agent.Executors;

namespace Skep.Agent.Tests.Executors;

public sealed class MountTableTests
{
    private static readonly string[] Lines =
    [
        "20 30 0:1 / /run rw - tmpfs tmpfs rw", // older than the root, as after an initial RAM disk
        "30 1 8:1 / / rw - ext4 /dev/sda1 rw",
        "31 30 8:2 / /srv/a rw - ext4 /dev/sda2 rw",
        "32 30 8:3 / /srv rw - ext4 /dev/sda3 rw",
        "33 30 0:2 / /mnt rw - autofs systemd-1 rw",
        "34 33 8:4 / /mnt rw - ext4 /dev/sda4 rw",
        "35 32 8:5 / /srv/b rw - ext4 /dev/sda5 rw",
    ];

    [Theory]
    [InlineData("/home", "30")]
    [InlineData("/run/x", "20")]
    [InlineData("/srv/a/files", "32")] // a later mount on its parent hides the disk
    [InlineData("/srv/b/files", "35")]
    [InlineData("/mnt", "34")]
    public void A_path_is_on_the_mount_that_it_leads_to(string path, string id) => Assert.Equal(id, MountTable.Above(path, Lines)?.Id);

    [Theory]
    [InlineData("rw - ext4 /dev/sda1 rw,errors=remount-ro", false)]
    [InlineData("ro - ext4 /dev/sda1 ro", false)] // mounted so on purpose
    [InlineData("rw - squashfs /dev/loop0 ro", false)] // never writable
    [InlineData("rw - btrfs /dev/sda1 ro", true)]
    [InlineData("rw - ext4 /dev/sda1 rw,shutdown", true)]
    [InlineData("rw - ext4 /dev/sda1 rw,errors=remount-ro,emergency_ro", true)]
    public void A_file_system_that_has_stopped_after_an_error_says_so(string options, bool refusesWrites) =>
        Assert.Equal(refusesWrites, MountTable.Above("/srv", [$"30 1 8:1 / / {options}"])?.RefusesWrites("/"));
}
