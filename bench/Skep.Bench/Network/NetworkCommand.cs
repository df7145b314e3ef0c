using System.CommandLine;
using Skep.Bench.Commands;
using Skep.Bench.Shared;
using Skep.TestEngine;

namespace Skep.Bench.Network;

/// <param name="Rounds">The rounds of each measurement.</param>
/// <param name="Seconds">The duration of one run of iperf3, sockperf or dnsperf.</param>
internal sealed record Options(int Rounds, int Seconds);

/// <summary>Three machines in namespaces run Skep and Docker's swarm mode in turns, on the same engines.</summary>
internal static class NetworkCommand
{
    private static readonly string[] NeedCluster = ["tcp", "dns", "start", "update", "encrypted"];

    private static readonly (string Mode, string Tool)[] Tools =
        [("tcp", "iperf3"), ("tcp", "sockperf"), ("dns", "dnsperf"), ("encrypted", "iperf3")];

    private static readonly Modes Tables = new(
        ("tcp", "throughput and round trip between containers on two nodes"),
        ("dns", "queries per second from a container, and the memory of the process that responds"),
        ("start", "time from a task's RUNNING to the first successful request by name from another node"),
        ("update", "failed requests during a rolling update and a drain"),
        ("encrypted", "throughput of an encrypted overlay, compared with bare WireGuard"),
        ("apply", "time to apply one changed task to the kernel, among up to 5,000 services; needs only root and nft"));

    private static readonly Option<int> Rounds = Inputs.Flag("--rounds", "Rounds of each measurement", 3);
    private static readonly Option<int> Seconds = Inputs.Flag("--seconds", "One run of iperf3, sockperf or dnsperf", 2);

    public static Benchmark Create()
    {
        var command = new Benchmark("network", "Overlay networks, compared with Docker's swarm mode")
        {
            Tables,
            Rounds,
            Seconds,
        };
        command.SetAction((parsed, _) => RunAsync(parsed));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        var options = new Options(parsed.GetValue(Rounds), parsed.GetValue(Seconds));
        if (OwnNamespaces.IsInside)
        {
            await ApplyBench.RunInNamespaceAsync(options);
            return 0;
        }
        bool needsCluster = NeedCluster.Any(mode => Tables.Includes(parsed, mode));
        if (needsCluster && (Lan.WhyNot ?? MissingTool(parsed)) is { } reason)
        {
            throw new InvalidOperationException(reason);
        }

        Machine.PrintLoad();
        if (needsCluster)
        {
            await using Rig rig = await Rig.StartAsync();
            await Tables.RunAsync(
                parsed,
                ("tcp", () => TcpBench.RunAsync(rig, options)),
                ("dns", () => DnsBench.RunAsync(rig, options)),
                ("start", () => StartBench.RunAsync(rig, options)),
                ("update", () => UpdateBench.RunAsync(rig, options)),
                ("encrypted", () => EncryptionBench.RunAsync(rig, options)));
        }
        return Tables.Includes(parsed, "apply")
            ? await OwnNamespaces.RunInEmptyNetworkAsync(["network", "apply", "--rounds", $"{options.Rounds}"])
            : 0;
    }

    private static string? MissingTool(ParseResult parsed) => Tools
        .Where(t => Tables.Includes(parsed, t.Mode) && !File.Exists($"/usr/bin/{t.Tool}"))
        .Select(static t => $"there is no /usr/bin/{t.Tool} (Debian: {t.Tool})")
        .FirstOrDefault();
}
