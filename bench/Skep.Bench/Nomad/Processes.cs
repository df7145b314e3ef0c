namespace Skep.Bench.Nomad;

/// <summary>The processes of this PID namespace. They show when a task runs, whatever its orchestrator reports.</summary>
internal static class Processes
{
    public const string Sleep = "/bin/sleep";

    public static int[] Sleeping(int seconds) => [.. All().Where(pid => Read(pid, "cmdline") == $"{Sleep}\0{seconds}\0")];

    /// <summary>The proportional set size of the daemons and their helpers, which counts shared pages once.</summary>
    public static double OrchestratorMiB() => All()
        .Where(static pid => pid != 1 && pid != Environment.ProcessId && !Read(pid, "cmdline").StartsWith(Sleep, StringComparison.Ordinal))
        .SelectMany(static pid => Read(pid, "smaps_rollup").Split('\n'))
        .Where(static line => line.StartsWith("Pss:", StringComparison.Ordinal))
        .Sum(static line => double.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1])) / 1024;

    private static IEnumerable<int> All() =>
        Directory.GetDirectories("/proc").Select(static d => int.TryParse(Path.GetFileName(d), out int pid) ? pid : 0).Where(p => p > 0);

    private static string Read(int pid, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/{file}");
        }
        catch (IOException)
        {
            // The process has exited.
            return "";
        }
    }
}
