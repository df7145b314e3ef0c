using System.Diagnostics;

namespace Skep.Bench.Shared;

/// <summary>The server processes of another system, in a temporary directory.</summary>
internal sealed class ServerProcesses(string parent, string name) : IAsyncDisposable
{
    private readonly List<(string[] Command, Process Process)> _servers = [];

    public string Directory { get; } = System.IO.Directory.CreateDirectory(
        Path.Combine(parent, $"skep-bench-{name}-{Environment.ProcessId}")).FullName;

    public IEnumerable<int> Pids => _servers.Where(static s => !s.Process.HasExited).Select(static s => s.Process.Id);

    public double CpuSeconds => Pids.Sum(Machine.CpuSeconds);

    public void Start(string program, IEnumerable<string> arguments)
    {
        string[] command = [Path.Combine(Directory, $"server-{_servers.Count + 1}.log"), program, .. arguments];
        _servers.Add((command, Launch(command)));
    }

    public async Task KillAsync(int server)
    {
        _servers[server].Process.Kill();
        await _servers[server].Process.WaitForExitAsync();
    }

    /// <summary>Restarts a killed server with the same command and directory.</summary>
    public void StartAgain(int server)
    {
        _servers[server].Process.Dispose();
        _servers[server] = (_servers[server].Command, Launch(_servers[server].Command));
    }

    /// <exception cref="InvalidOperationException">A server exited unexpectedly; the message has its last log lines.</exception>
    public void EnsureAlive()
    {
        foreach ((string[] command, Process process) in _servers)
        {
            if (process.HasExited)
            {
                throw new InvalidOperationException(
                    $"{name} exited with {process.ExitCode}:\n{string.Join('\n', File.ReadLines(command[0]).TakeLast(5))}");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach ((_, Process process) in _servers)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        System.IO.Directory.Delete(Directory, recursive: true);
    }

    // The shell redirects the output, and exec replaces it with the server.
    private static Process Launch(string[] command) =>
        Process.Start("/bin/sh", ["-c", "log=$1; shift; exec \"$@\" >>\"$log\" 2>&1 </dev/null", "sh", .. command]);
}
