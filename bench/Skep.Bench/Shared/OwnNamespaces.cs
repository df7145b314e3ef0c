using System.Diagnostics;

namespace Skep.Bench.Shared;

/// <summary>Runs this program again, in namespaces that end with it.</summary>
internal static class OwnNamespaces
{
    private const string OuterVariable = "SKEP_BENCH_OUTER_NAMESPACE";

    /// <summary>Whether this process was started by this class, and so may change links and firewall rules.</summary>
    public static bool IsInside =>
        Environment.GetEnvironmentVariable(OuterVariable) is { } outer && outer != NetworkNamespace;

    /// <summary>The arguments of this process.</summary>
    public static string[] SameArguments => Environment.GetCommandLineArgs()[1..];

    private static string NetworkNamespace => new FileInfo("/proc/self/ns/net").LinkTarget!;

    /// <summary>Runs it with only a loopback, and in a PID namespace whose end stops all that it started.</summary>
    /// <returns>The exit code.</returns>
    public static Task<int> RunAsync(string[] arguments)
    {
        // The shell stays as process 1, and reaps orphans.
        string[] init = ["sh", "-c", "ip link set lo up && \"$@\"; exit $?", "sh"];
        return UnshareAsync(["--net", "--pid", "--mount-proc", "--kill-child", .. init], arguments);
    }

    /// <summary>Runs it in an empty network namespace.</summary>
    /// <returns>The exit code.</returns>
    public static Task<int> RunInEmptyNetworkAsync(string[] arguments) => UnshareAsync(["--net"], arguments);

    private static async Task<int> UnshareAsync(string[] prefix, string[] arguments)
    {
        string[] self = Path.GetFileName(Environment.ProcessPath) == "dotnet"
            ? [Environment.ProcessPath!, Environment.GetCommandLineArgs()[0]]
            : [Environment.ProcessPath!];
        var start = new ProcessStartInfo("unshare", [.. prefix, .. self, .. arguments]);
        start.Environment[OuterVariable] = NetworkNamespace;
        using Process child = Process.Start(start)!;
        await child.WaitForExitAsync();
        return child.ExitCode;
    }
}
