using System.Text.Json;

namespace Skep.Bench.Network;

/// <summary>One TCP connection from a container to a service on another node.</summary>
internal static class TcpBench
{
    private const int IperfPort = 5201, SockperfPort = 5202;

    public static async Task RunAsync(Rig rig, Options options)
    {
        await Results.InTurnsAsync(
            "TCP throughput between two nodes, Gbit/s (iperf3)",
            options.Rounds,
            rig,
            async c => await BitsPerSecondAsync(c.Client, c.Server, await ServerAddressAsync(c), options.Seconds) / 1e9);
        Console.WriteLine();
        await Results.InTurnsAsync(
            "TCP round trip between two nodes, median µs (sockperf)", options.Rounds, rig, c => RoundTripAsync(c, options.Seconds));
    }

    public static async Task<string> ServerAddressAsync(Contender contender) =>
        $"{await contender.Client.ResolveAsync(contender.Orchestrator.NameOf(Rig.ServerName), TimeSpan.FromSeconds(5))}";

    public static Task<double> BitsPerSecondAsync(ContainerNetwork client, ContainerNetwork server, string address, int seconds) =>
        server.WithServerAsync(["iperf3", "--server", "--port", $"{IperfPort}"], IperfPort, async () =>
        {
            using var report = JsonDocument.Parse(
                await client.RunAsync("iperf3", "--client", address, "--port", $"{IperfPort}", "--time", $"{seconds}", "--json"));
            return report.RootElement.GetProperty("end").GetProperty("sum_received").GetProperty("bits_per_second").GetDouble();
        });

    private static async Task<double> RoundTripAsync(Contender contender, int seconds)
    {
        string address = await ServerAddressAsync(contender);
        string output = await contender.Server.WithServerAsync(
            ["sockperf", "server", "--tcp", "--port", $"{SockperfPort}"],
            SockperfPort,
            () => contender.Client.RunAsync(
                "sockperf", "ping-pong", "--tcp", "--ip", address, "--port", $"{SockperfPort}", "--time", $"{seconds}", "--full-rtt"));
        return Results.NumberAfter("percentile 50.000 =", output);
    }
}
