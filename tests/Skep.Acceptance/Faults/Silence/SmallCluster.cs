using System.Globalization;
using System.Text.RegularExpressions;

namespace Skep.Acceptance.Faults.Silence;

/// <summary>One manager with metrics, and two workers.</summary>
internal static class SmallCluster
{
    public const int Nodes = 3;

    public static async Task StartAsync(SkepCluster c)
    {
        await c.FoundAsync("--listen-metrics", $"127.0.0.1:{Ports.Free()}");
        string token = await c.WorkerTokenAsync();
        c.Join("node-2", token);
        c.Join("node-3", token);
        await c.ReadyAsync(Nodes);
    }

    /// <summary>Asserts that <c>cluster status</c>, the log and a metric say that the manager did not listen for a time.</summary>
    public static async Task ReportsPauseAsync(SkepCluster c, double minSeconds)
    {
        Assert.Contains("The leader was paused or overloaded for ", await c.OkAsync("cluster", "status"), StringComparison.Ordinal);
        Assert.Contains("this manager was paused or overloaded for ", c.Manager.Log, StringComparison.Ordinal);
        Assert.InRange(await MetricAsync(c.Manager, "skep_dispatcher_paused_seconds_total"), minSeconds, double.MaxValue);
    }

    public static async Task<double> MetricAsync(Daemon daemon, string name, params string[] wrapper)
    {
        string[] command = [.. wrapper, "curl", "-sSf", "--noproxy", "*", $"http://{daemon.Flag("--listen-metrics")}/metrics"];
        string metrics = (await Shell.RunAsync(command[0], command[1..])).Ok;
        Match found = Regex.Match(metrics, $@"(?m)^{name}(?:\{{.*\}})? (\S+)");
        Assert.True(found.Success, $"there is no metric {name}:\n{metrics}");
        return double.Parse(found.Groups[1].Value, CultureInfo.InvariantCulture);
    }
}
