using System.Globalization;

namespace Skep.Acceptance.Faults.Silence;

public sealed class A_starved_manager
{
    private static readonly TimeSpan Starvation = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Harms_no_task_with_a_thousandth_of_a_core_and_reports_that_it_could_not_listen()
    {
        await using var c = new SkepCluster();
        await SmallCluster.StartAsync(c);
        Bystanders tasks = await Bystanders.StartAsync(c, SmallCluster.Nodes);

        using (new CpuLimit(c.Manager.Pid))
        {
            await Task.Delay(Starvation, TestContext.Current.CancellationToken);
        }

        await tasks.AreUnharmedAsync();
        await SmallCluster.ReportsPauseAsync(c, Starvation.TotalSeconds / 2);
    }

    /// <summary>Gives one process 1 ms of CPU time per second, in a cgroup of either version.</summary>
    private sealed class CpuLimit : IDisposable
    {
        private static readonly bool IsVersion1 = File.Exists("/sys/fs/cgroup/cpu/cpu.cfs_quota_us");
        private static readonly string Root = IsVersion1 ? "/sys/fs/cgroup/cpu" : "/sys/fs/cgroup";

        private readonly string _home;
        private readonly string _group;

        public CpuLimit(int pid)
        {
            _home = Root + File.ReadLines($"/proc/{pid}/cgroup").Select(static line => line.Split(':', 3))
                .Single(static fields => fields[1].Split(',').Contains(IsVersion1 ? "cpu" : ""))[2];
            _group = Directory.CreateDirectory($"{Root}/skep-starved-{pid}").FullName;
            if (IsVersion1)
            {
                File.WriteAllText($"{_group}/cpu.cfs_period_us", "1000000");
            }
            Limit("1000");
            File.WriteAllText($"{_group}/cgroup.procs", pid.ToString(CultureInfo.InvariantCulture));
        }

        public void Dispose()
        {
            // A throttled process cannot be moved until it runs again.
            Limit(IsVersion1 ? "-1" : "max");
            foreach (string pid in File.ReadAllLines($"{_group}/cgroup.procs"))
            {
                File.WriteAllText($"{_home}/cgroup.procs", pid);
            }
            Directory.Delete(_group);
        }

        private void Limit(string quota) =>
            File.WriteAllText($"{_group}/{(IsVersion1 ? "cpu.cfs_quota_us" : "cpu.max")}", IsVersion1 ? quota : $"{quota} 1000000");
    }
}
