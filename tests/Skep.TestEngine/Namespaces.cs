using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Skep.TestEngine;

/// <summary>A network namespace and a mount namespace. They have no name, so they disappear with their last process.</summary>
/// <param name="directory">Holds links to them, whose paths stay the same when they are created again.</param>
internal sealed class Namespaces(string directory)
{
    private Process? _holder;

    public string Directory => directory;

    public string NetworkPath => Path.Combine(directory, "net");

    public string[] Wrapper => ["nsenter", $"--net={NetworkPath}", $"--mount={MountPath}"];

    /// <summary>A process in them.</summary>
    public int ProcessId => _holder?.Id ?? throw new InvalidOperationException($"the namespaces of {directory} do not exist");

    private string MountPath => Path.Combine(directory, "mnt");

    public async Task CreateAsync()
    {
        System.IO.Directory.CreateDirectory(directory);
        Process holder = Process.Start(new ProcessStartInfo("unshare", ["--net", "--mount", "/bin/sh", "-c", "echo ready; exec cat"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        if (await holder.StandardOutput.ReadLineAsync() != "ready")
        {
            holder.Dispose();
            throw new InvalidOperationException("unshare cannot create namespaces");
        }

        _holder = holder;
        File.CreateSymbolicLink(NetworkPath, $"/proc/{holder.Id}/ns/net");
        File.CreateSymbolicLink(MountPath, $"/proc/{holder.Id}/ns/mnt");
    }

    /// <summary>Runs a shell script in them, and returns its output.</summary>
    /// <exception cref="InvalidOperationException">One of its commands failed.</exception>
    public Task<string> RunAsync(string script) => Tool.OutputAsync([.. Wrapper, "/bin/sh", "-ec", script]);

    /// <summary>Kills every process in the network namespace and their descendants, such as containers.</summary>
    public async Task DestroyAsync()
    {
        if (_holder is not { } holder)
        {
            return;
        }

        _holder = null;
        File.Delete(NetworkPath);
        File.Delete(MountPath);

        // The holder is killed last: until then, no other namespace can get the same number.
        string? network = NetworkOf(holder.Id);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (network is not null && ProcessesIn(network).Where(pid => pid != holder.Id).ToList() is { Count: > 0 } left)
        {
            left.ForEach(static pid => _ = Kill(pid, 9));
            await timer.WaitForNextTickAsync(timeout.Token);
        }

        await Tool.EndAsync(holder);
    }

    /// <summary>Signals every process in the network namespace and their descendants, except the one that holds the namespaces.</summary>
    public void SignalAll(int signal)
    {
        // A process may start another one meanwhile.
        HashSet<int> done = [ProcessId];
        while (ProcessesIn(NetworkOf(ProcessId)!).Where(done.Add).ToList() is { Count: > 0 } next)
        {
            next.ForEach(pid => _ = Kill(pid, signal));
        }
    }

    private static List<int> ProcessesIn(string network)
    {
        int[] all =
        [
            .. System.IO.Directory.EnumerateDirectories("/proc")
                .Select(static path => int.TryParse(Path.GetFileName(path), out int n) ? n : 0)
                .Where(static pid => pid > 0 && pid != Environment.ProcessId),
        ];
        ILookup<int, int> children = all.ToLookup(ParentOf);
        List<int> found = [.. all.Where(pid => NetworkOf(pid) == network)];
        for (int i = 0; i < found.Count; i++)
        {
            found.AddRange([.. children[found[i]].Except(found)]);
        }

        return found;
    }

    // Null for a process that has ended.
    private static string? NetworkOf(int pid)
    {
        try
        {
            return new FileInfo($"/proc/{pid}/ns/net").LinkTarget;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static int ParentOf(int pid)
    {
        try
        {
            string stat = File.ReadAllText($"/proc/{pid}/stat");
            return int.Parse(stat[(stat.LastIndexOf(')') + 4)..].Split(' ')[0], CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            return 0;
        }
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Kill(int pid, int signal);
}
