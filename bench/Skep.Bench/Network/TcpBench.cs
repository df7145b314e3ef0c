using System.Text.Json;

namespace Skep.Bench.Network;

/// <summary>One TCP connection from a container to a service on another node.</summary>
internal static class TcpBench
{
    private const int Port = 5201;

    public static async Task RunAsync(Rig rig, Options options)
    {
        await Results.InTurnsAsync("TCP throughput between two nodes, Gbit/s (iperf3)", options.Rounds, rig, c => MeasureAsync(
            c, ["iperf3", "--server", "--port", $"{Port}"], async address =>
            {
                using var report = JsonDocument.Parse(
                    await c.Client.RunAsync("iperf3", "--client", address, "--port", $"{Port}", "--time", $"{options.Seconds}", "--json"));
                return report.RootElement.GetProperty("end").GetProperty("sum_received").GetProperty("bits_per_second").GetDouble() / 1e9;
            }));
        Console.WriteLine();
        await Results.InTurnsAsync("TCP round trip between two nodes, median µs (sockperf)", options.Rounds, rig, c => MeasureAsync(
            c, ["sockperf", "server", "--tcp", "--port", $"{Port + 1}"], async address => Results.NumberAfter(
                "percentile 50.000 =",
                await c.Client.RunAsync(
                    "sockperf", "ping-pong", "--tcp", "--ip", address, "--port", $"{Port + 1}",
                    "--time", $"{options.Seconds}", "--full-rtt"))));
    }

    // The server's command ends with its port.
    private static async Task<double> MeasureAsync(Contender contender, string[] server, Func<string, Task<double>> client)
    {
        string address = $"{await contender.Client.ResolveAsync(contender.Orchestrator.NameOf(Rig.ServerName), TimeSpan.FromSeconds(5))}";
        return await contender.Server.WithServerAsync(server, int.Parse(server[^1]), () => client(address));
    }
}
