using System.Diagnostics;

namespace Skep.Bench.Shared;

/// <summary>Machine and process statistics.</summary>
internal static class Machine
{
    private const double TicksPerSecond = 100;

    /// <summary>The one-minute load average, including this process.</summary>
    public static string Load => File.ReadAllText("/proc/loadavg").Split(' ')[0];

    public static void PrintLoad() => Console.WriteLine($"{Environment.ProcessorCount} cores, load {Load} at start");

    public static void WarnIfTempIsInMemory()
    {
        if (new DriveInfo(Path.GetTempPath()).DriveFormat == "tmpfs")
        {
            Console.WriteLine(
                $"{Path.GetTempPath()} is in memory, where a sync costs nothing: set TMPDIR to a directory on a disk");
        }
    }

    /// <summary>A process's CPU time, user and kernel.</summary>
    public static double CpuSeconds(int pid)
    {
        string stat = File.ReadAllText($"/proc/{pid}/stat");
        string[] fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        return (long.Parse(fields[11]) + long.Parse(fields[12])) / TicksPerSecond;
    }

    public static double RssMb(int pid)
    {
        string line = File.ReadLines($"/proc/{pid}/status").First(static l => l.StartsWith("VmRSS:", StringComparison.Ordinal));
        return long.Parse(line.Split((char[])[' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1]) / 1024.0;
    }

    /// <summary>Bytes that a process has written to disk, from io in proc(5).</summary>
    public static long WrittenBytes(int pid) =>
        long.Parse(
            File.ReadLines($"/proc/{pid}/io").First(static l => l.StartsWith("write_bytes:", StringComparison.Ordinal)).Split(' ')[1]);

    /// <summary>Runs a process to completion and returns its output.</summary>
    /// <exception cref="InvalidOperationException">It failed.</exception>
    public static async Task<string> RunAsync(
        string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach ((string name, string value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }
        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> error = process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? await output
            : throw new InvalidOperationException(
                $"{Path.GetFileName(program)} {string.Join(' ', start.ArgumentList)} exited with {process.ExitCode}: {await error}");
    }

    /// <summary>Polls until the condition holds.</summary>
    /// <exception cref="TimeoutException">The wait timed out.</exception>
    public static async Task UntilAsync(
        string what, TimeSpan longest, TimeSpan every, Func<Task<bool>> isSo, CancellationToken ct = default)
    {
        long began = Stopwatch.GetTimestamp();
        while (!await isSo())
        {
            if (Stopwatch.GetElapsedTime(began) > longest)
            {
                throw new TimeoutException($"timed out after {longest.TotalSeconds} s waiting for {what}");
            }
            await Task.Delay(every, ct);
        }
    }

    public static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return sorted[sorted.Length / 2];
    }
}
