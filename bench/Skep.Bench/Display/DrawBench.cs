using System.Diagnostics;
using System.Text.RegularExpressions;
using Skep.Bench.Shared;

namespace Skep.Bench.Display;

/// <summary>Measures X requests per second with x11perf.</summary>
internal static partial class DrawBench
{
    private const int SocatNumber = 39;

    // A fixed request count lets x11perf skip its calibration.
    private static readonly (string Name, string Test, int Requests)[] Tests =
    [
        ("small requests", "-noop", 40_000_000),
        ("round trips", "-prop", 5_000),
        ("500 x 500 images", "-putimage500", 600),
    ];

    public static async Task RunAsync(int rounds)
    {
        await using Desk desk = await Desk.StartAsync();
        using Process? socat = await StartSocatAsync(desk);
        Console.WriteLine($"requests per second, medians of {rounds} alternating rounds");
        Console.WriteLine($"{"",-24}{"directly",12}{"socat",12}{"ssh -X",12}{"Skep",12}  Skep / ssh -X");
        foreach ((string name, string test, int requests) in Tests)
        {
            string[] command = ["x11perf", "-repeat", "1", "-reps", $"{requests}", test];
            List<double> direct = [], relayed = [], ssh = [], skep = [];
            for (int round = 0; round < rounds; round++)
            {
                direct.Add(Rate(await Machine.RunAsync(command[0], command[1..], desk.With())));
                relayed.Add(
                    socat is null ? 0 : Rate(await Machine.RunAsync(command[0], command[1..], desk.Screen.VariablesFor(SocatNumber))));
                ssh.Add(Rate(await desk.SshAsync(desk.Ssh.Port, command)));
                skep.Add(Rate(await desk.SkepAsync(desk.Cluster.ControlSocket, compress: false, command)));
            }
            double ours = Machine.Median(skep), theirs = Machine.Median(ssh);
            Console.WriteLine(
                $"{name,-24}{Machine.Median(direct),12:N0}{Machine.Median(relayed),12:N0}{theirs,12:N0}{ours,12:N0}  {ours / theirs:0.00}");
        }
        socat?.Kill(entireProcessTree: true);
    }

    private static async Task<Process?> StartSocatAsync(Desk desk)
    {
        if (!File.Exists("/usr/bin/socat"))
        {
            Console.WriteLine("socat is not measured: there is no /usr/bin/socat (Debian: socat)");
            return null;
        }
        await desk.Screen.KnowAsync(SocatNumber);
        return Process.Start(
            "socat", [$"UNIX-LISTEN:/tmp/.X11-unix/X{SocatNumber},fork,unlink-early", $"UNIX-CONNECT:{desk.Screen.Socket}"]);
    }

    private static double Rate(string output) => RateText().Match(output) is { Success: true } match
        ? double.Parse(match.Groups[1].Value)
        : throw new InvalidOperationException(output);

    [GeneratedRegex(@"\( *([0-9.]+)/sec\)")]
    private static partial Regex RateText();
}
