using System.Net;

namespace Skep.Bench.Network;

/// <summary>
/// Queries for a service's name from a container, to the server in its /etc/resolv.conf. Skep is also measured through the engine's
/// embedded server, which forwards to Skep's.
/// </summary>
internal static class DnsBench
{
    private static readonly IPAddress Embedded = IPAddress.Parse("127.0.0.11");

    public static async Task RunAsync(Rig rig, Options options)
    {
        (Contender skep, Contender docker) = (rig.Contenders[0], rig.Contenders[1]);
        (string, Func<Task<double>>) Column(Contender contender, IPAddress server) =>
            ($"{contender.Name} {server}", () => MeasureAsync(contender, server, Path.Combine(rig.Directory, "queries"), options.Seconds));
        await Results.InTurnsAsync(
            $"DNS queries per second, 32 in flight (dnsperf); Skep's containers use {skep.Client.NameServer}",
            options.Rounds,
            [Column(skep, skep.Client.NameServer), Column(skep, Embedded), Column(docker, docker.Client.NameServer)]);
        Console.WriteLine($"Private memory of Skep's traffic process afterwards: {rig.Skep.TrafficProcessMb(rig.Machines[0]):0.0} MB");
    }

    private static async Task<double> MeasureAsync(Contender contender, IPAddress server, string file, int seconds)
    {
        await File.WriteAllTextAsync(file, $"{contender.Orchestrator.NameOf(Rig.ServerName)} A\n");
        string output = await contender.Client.RunAsync(
            "dnsperf", "-s", $"{server}", "-d", file, "-l", $"{seconds}", "-c", "4", "-q", "32", "-t", "1");

        // Errors and refusals are not results.
        return Results.NumberAfter("NOERROR", output) / Results.NumberAfter("Run time (s):", output);
    }
}
