using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>A node of a <see cref="LanCluster"/>, and its machine.</summary>
internal sealed record LanNode(LanMachine Machine, Daemon Daemon, string Id)
{
    public const int MetricsPort = 9323;

    public string Name => Machine.Name;

    public IPAddress Address => Machine.Address;

    /// <summary>The flag that places a service's tasks here.</summary>
    public string Only => $"--constraint=node.hostname=={Name}";

    /// <summary>The flag that places a service's tasks elsewhere.</summary>
    public string Not => $"--constraint=node.hostname!={Name}";

    /// <summary>Restarts its daemon with this build.</summary>
    public async Task UpgradeAsync()
    {
        await Daemon.DisposeAsync();
        Daemon.Program = Programs.Swarmd;
        Daemon.Start();
    }

    /// <summary>The sum of a metric's series that have a label, such as <c>kind="port"</c>; 0 if there is none.</summary>
    public async Task<double> MetricAsync(string name, string label = "")
    {
        using HttpClient http = Machine.Network.CreateHttpClient();
        string metrics = await http.GetStringAsync(new Uri($"http://127.0.0.1:{MetricsPort}/metrics"));
        return Regex.Matches(metrics, $@"(?m)^{name}(\{{.*\}})? (\S+)")
            .Where(m => m.Groups[1].Value.Contains(label, StringComparison.Ordinal))
            .Sum(static m => double.Parse(m.Groups[2].Value, CultureInfo.InvariantCulture));
    }
}
