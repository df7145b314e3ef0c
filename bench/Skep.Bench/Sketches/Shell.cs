using System.Diagnostics;
using System.Globalization;

namespace Skep.Bench.Sketches;

/// <summary>Finds and times other programs.</summary>
internal static class Shell
{
    public static string? Find(params string[] programs) => programs.FirstOrDefault(
        static p => (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':').Any(d => File.Exists(Path.Combine(d, p))));

    /// <summary>Runs a shell command, and returns its duration, output and peak memory.</summary>
    public static (double Seconds, string Output, double PeakMiB) Run(string line)
    {
        long began = Stopwatch.GetTimestamp();
        var start = new ProcessStartInfo("/bin/sh", ["-c", line]) { RedirectStandardOutput = true };
        start.Environment["LC_ALL"] = "C";
        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        double peak = 0;
        while (!process.WaitForExit(5))
        {
            peak = Math.Max(peak, PeakMiB(process.Id));
        }
        double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        return process.ExitCode == 0
            ? (seconds, output.Result, peak)
            : throw new InvalidOperationException($"'{line}' exited with {process.ExitCode}");
    }

    // With "exec", the shell's process is the measured one.
    private static double PeakMiB(int pid)
    {
        try
        {
            foreach (string line in File.ReadLines($"/proc/{pid}/status"))
            {
                if (line.StartsWith("VmHWM:", StringComparison.Ordinal))
                {
                    return double.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) / 1024;
                }
            }
        }
        catch (IOException)
        {
            // The process has just exited.
        }
        return 0;
    }
}
