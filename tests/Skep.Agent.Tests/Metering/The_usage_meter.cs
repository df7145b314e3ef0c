using Docker.Swarmkit.V1;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Metering;
using Skep.Api;
using Skep.V1;

namespace Skep.Agent.Tests.Metering;

public sealed class The_usage_meter : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("skep-kernel-").FullName;
    private readonly SwarmTask _task = new()
    {
        Id = "t1",
        Spec = new() { Container = new() },
        Status = new() { State = TaskState.Running, Container = new() { ContainerId = "c0ffee", Pid = 7 } },
    };

    public The_usage_meter()
    {
        Write("sys/block/sda/dev", "8:0\n");
        Write("sys/block/sda/device", "");
        Write("sys/block/dm-0/dev", "253:0\n");
        JoinNetwork("self", 1);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Reads_a_container_from_cgroups_of_version_2()
    {
        const string own = "sys/fs/cgroup/system.slice/docker-c0ffee.scope/";
        Write("sys/fs/cgroup/cgroup.controllers", "");
        Write("proc/7/cgroup", "0::/system.slice/docker-c0ffee.scope/init.scope\n");
        Write(own + "memory.current", "5000\n");
        Write(own + "memory.stat", "anon 3000\ninactive_file 1000\n");
        JoinNetwork("7", 2);

        Assert.Equal(new UsageSample(1.5, 4000, 10, 20, 30, 40), TaskOver10Seconds(n =>
        {
            Write(own + "cpu.stat", $"usage_usec {n * 15_000_000}\nuser_usec 1\n");
            Write(own + "io.stat", $"253:0 rbytes={n * 100} wbytes={n * 200} rios=1\n8:0 rbytes={n * 100} wbytes={n * 200} rios=1\n");
            Write("proc/7/net/dev", Interfaces(n, "lo", "eth0"));
        }));
    }

    [Fact]
    public void Reads_a_container_from_cgroups_of_version_1_and_gives_it_none_of_the_machines_traffic()
    {
        Write("proc/7/cgroup", "4:memory:/docker/c0ffee\n2:cpu,cpuacct:/docker/c0ffee\n0::/\n");
        Write("sys/fs/cgroup/memory/docker/c0ffee/cgroup.procs", "7\n8\n9\n");
        Write("sys/fs/cgroup/memory/docker/c0ffee/memory.usage_in_bytes", "5000\n");
        Write("sys/fs/cgroup/memory/docker/c0ffee/memory.stat", "inactive_file 1\ntotal_inactive_file 2000\n");
        JoinNetwork("7", 1);

        Assert.Equal(new UsageSample(0.5, 3000, 20, 40, double.NaN, double.NaN), TaskOver10Seconds(n =>
        {
            Write("sys/fs/cgroup/cpu,cpuacct/docker/c0ffee/cpuacct.usage", $"{n * 5_000_000_000}\n");
            Write("proc/7/net/dev", Interfaces(n, "eth0"));
            Processes(n, 7, 8);
        }));
    }

    [Fact]
    public void Adds_up_a_process_and_its_children_where_they_have_no_cgroup_of_their_own()
    {
        _task.Spec.Generic = new();
        Write("proc/7/cgroup", "0::/user.slice\n");
        Write("proc/7/task/7/children", "8 ");

        Assert.Equal(new UsageSample(0.8, 8192, 20, 40, double.NaN, double.NaN), TaskOver10Seconds(n => Processes(n, 7, 8)));
    }

    [Fact]
    public void Gives_no_rate_for_a_counter_that_fell()
    {
        _task.Spec.Generic = new();
        Assert.Equal(new UsageFigures { MemoryBytes = 4096 }, Over10Seconds(n => Processes(9 - n, 7)).Tasks.Single().Used);
    }

    [Fact]
    public void Does_not_take_a_stranger_with_the_same_number_for_a_container()
    {
        Write("proc/7/cgroup", "0::/user.slice\n");
        Assert.Empty(Over10Seconds(n => Processes(n, 7)).Tasks);
    }

    [Fact]
    public void Counts_each_byte_of_the_machine_once_and_no_idle_time()
    {
        Write("proc/meminfo", "MemTotal:       10 kB\nMemFree:         1 kB\nMemAvailable:    6 kB\n");
        Write("sys/class/net/eth0/device", "");
        UsageReport report = Over10Seconds(n =>
        {
            Write("proc/stat", $"cpu  {n * 1000} 0 {n * 500} {n * 9000} {n * 700} 0 {n * 500} 0 0 0\n{new string('0', 20_000)}");
            Write("sys/block/sda/stat", $"   1 0 {n * 10} 0 1 0 {n * 20} 0\n");
            Write("sys/block/dm-0/stat", $"   1 0 {n * 10} 0 1 0 {n * 20} 0\n");
            Write("proc/net/dev", Interfaces(n, "lo", "eth0", "docker0"));
        });

        Assert.Equal(new UsageSample(2, 4096, 512, 1024, 30, 40), UsageSample.Of(report.Machine));
        Assert.InRange(report.DiskSpace.AvailableBytes, 1, report.DiskSpace.TotalBytes);
    }

    private static string Interfaces(int n, params string[] names) =>
        "Inter-| Receive | Transmit\n" + string.Concat(names.Select(name => $"  {name}: {n * 300} 1 0 0 0 0 0 0 {n * 400} 1 0\n"));

    private UsageSample TaskOver10Seconds(Action<int> setCounters) => UsageSample.Of(Over10Seconds(setCounters).Tasks.Single().Used);

    private UsageReport Over10Seconds(Action<int> setCounters)
    {
        var clock = new FakeTimeProvider();
        var meter = new UsageMeter(new KernelFiles(_root), _root, clock);
        setCounters(1);
        meter.Measure([_task]);
        clock.Advance(TimeSpan.FromSeconds(10));
        setCounters(2);
        return meter.Measure([_task]);
    }

    private void Processes(int n, params int[] pids)
    {
        foreach (int pid in pids)
        {
            Write($"proc/{pid}/stat", $"{pid} (a) RssAnon: 9) S 1 7 7 0 -1 0 0 0 0 0 {n * 100} {n * 100} {n * 100} {n * 100} 20 0\n");
            Write($"proc/{pid}/status", "Name:\ta) RssAnon: 9\nRssAnon:\t   3 kB\nRssFile:\t  50 kB\nRssShmem:\t   1 kB\n");
            Write($"proc/{pid}/io", $"rchar: 5\nread_bytes: {n * 100}\nwrite_bytes: {n * 200}\ncancelled_write_bytes: 0\n");
        }
    }

    private void JoinNetwork(string pid, int network) => File.CreateSymbolicLink(Place($"proc/{pid}/ns/net"), $"net:[{network}]");

    private void Write(string path, string text) => File.WriteAllText(Place(path), text);

    private string Place(string path)
    {
        var file = new FileInfo(Path.Combine(_root, path));
        file.Directory!.Create();
        return file.FullName;
    }
}
