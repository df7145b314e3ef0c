using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Skep.Bench.Shared;

namespace Skep.Bench.Display;

/// <summary>Measures the time from the command to a GTK window, at several round-trip times.</summary>
internal static class WindowBench
{
    private static readonly int[] RoundTripsMs = [0, 50, 100];

    public static async Task RunAsync(int rounds)
    {
        await using Desk desk = await Desk.StartAsync();
        Console.WriteLine($"seconds from the command to a window of zenity, medians of {rounds} alternating rounds");
        Console.WriteLine($"{"RTT",-20}{"ssh -X",10}{"Skep",10}  Skep / ssh -X");
        foreach (int milliseconds in RoundTripsMs)
        {
            var roundTrip = TimeSpan.FromMilliseconds(milliseconds);
            using var line = new Relay(new IPEndPoint(IPAddress.Loopback, 0), new IPEndPoint(IPAddress.Loopback, desk.Ssh.Port), roundTrip);
            string socket = Path.Combine(desk.Screen.Directory, $"far-{milliseconds}.sock");
            using var control = new Relay(
                new UnixDomainSocketEndPoint(socket), new UnixDomainSocketEndPoint(desk.Cluster.ControlSocket), roundTrip);
            List<double> ssh = [], skep = [];
            for (int round = 0; round < rounds; round++)
            {
                string title = $"window-{milliseconds}-{round}";
                string[] command = ["zenity", "--info", "--text=there", "--title=" + title];
                ssh.Add(await SecondsAsync(desk, title + "-ssh", () => desk.SshAsync(line.Port, [.. command[..^1], command[^1] + "-ssh"])));
                skep.Add(await SecondsAsync(
                    desk, title + "-skep", () => desk.SkepAsync(socket, compress: true, [.. command[..^1], command[^1] + "-skep"])));
            }
            double ours = Machine.Median(skep), theirs = Machine.Median(ssh);
            Console.WriteLine($"{milliseconds + " ms",-20}{theirs,10:0.00}{ours,10:0.00}  {ours / theirs:0.00}");
        }
    }

    private static async Task<double> SecondsAsync(Desk desk, string title, Func<Task<string>> runAsync)
    {
        long began = Stopwatch.GetTimestamp();
        Task<string> running = runAsync();
        string window = await Machine.RunAsync("xdotool", ["search", "--sync", "--onlyvisible", "--name", title], desk.With());
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;

        // Enter presses the dialog's button.
        await Machine.RunAsync("xdotool", ["windowfocus", "--sync", window.Trim(), "key", "Return"], desk.With());
        await running;
        return seconds;
    }
}
