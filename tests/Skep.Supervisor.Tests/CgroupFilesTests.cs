using System.Diagnostics;
using System.Globalization;
using Skep.Supervisor.Cgroups;
using Skep.Supervisor.Protocol;

namespace Skep.Supervisor.Tests;

/// <summary>The kernel's files are read completely: a truncated process id is the id of another process.</summary>
public sealed class CgroupFilesTests : IDisposable
{
    // The kernel gives no process an id above 4194304.
    private const string NobodysPid = "49999999";

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-cgroup-").FullName;

    [Theory]
    [InlineData(0)]
    [InlineData(4_096)]
    [InlineData(65_536)]
    [InlineData(1_000_000)]
    public void A_file_is_read_to_its_end(int length)
    {
        string text = string.Concat(
            Enumerable.Range(0, (length / 8) + 1).Select(i => i.ToString("0000000\n", CultureInfo.InvariantCulture)))[..length];
        File.WriteAllText(_directory + "/file", text);
        Assert.Equal(text, CgroupFiles.Read(_directory + "/file"));
    }

    [Fact]
    public void An_unreadable_file_counts_as_empty()
    {
        Assert.Equal("", CgroupFiles.Read(_directory + "/none"));
        Assert.Equal("", CgroupFiles.Read(_directory));
    }

    [Fact]
    public async Task All_of_ten_thousand_processes_are_killed()
    {
        using var last = Process.Start("sleep", "1000");
        await File.WriteAllLinesAsync(
            _directory + "/cgroup.procs", [.. Enumerable.Repeat(NobodysPid, 10_000), last.Id.ToString(CultureInfo.InvariantCulture)]);

        new TaskCgroup([_directory], StartRequest.TaskOwnId).KillAll(0);

        await SupervisorHarness.Within(last.WaitForExitAsync(), "the end of the last process");
        Assert.Equal(137, last.ExitCode);
    }

    [Fact]
    public void Cgroups_mounted_after_a_thousand_other_file_systems_are_found()
    {
        string mounts = string.Concat(Enumerable.Range(0, 1000).Select(i =>
            $"{i + 100} 31 0:{i} / /var/lib/docker/overlay2/{i:x64}/merged rw,relatime - overlay overlay rw\n"));
        File.WriteAllText(_directory + "/mountinfo", mounts + "35 31 0:32 / /sys/fs/cgroup rw,relatime - cgroup2 cgroup2 rw\n");

        Assert.Equal("/sys/fs/cgroup", CgroupLayout.Parse(CgroupFiles.Read(_directory + "/mountinfo"), "0::/\n").Unified);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);
}
