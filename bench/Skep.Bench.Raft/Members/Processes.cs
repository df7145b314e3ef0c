using System.Diagnostics;
using Skep.Bench.Shared;

namespace Skep.Bench.Raft;

/// <summary>The members of a run, as processes that can be killed and started again.</summary>
internal sealed class Processes : IAsyncDisposable
{
    private readonly Process?[] _processes;
    private readonly int[] _ports;
    private readonly string _machine;

    public Processes(string parent, int members, string machine = "names")
    {
        _machine = machine;
        Directory = System.IO.Directory.CreateDirectory(Path.Combine(parent, $"skep-bench-raft-{Environment.ProcessId}")).FullName;
        _ports = Loopback.FreePorts(2 * members);
        _processes = new Process?[members];
        Certificates.Write(Directory, members);
        for (int i = 0; i < members; i++)
        {
            Start(i);
        }
    }

    public string Directory { get; }

    /// <summary>The client address of each member.</summary>
    public int[] ClientPorts => _ports[_processes.Length..];

    /// <summary>The process IDs of the running members.</summary>
    public IEnumerable<int> Ids => _processes.Where(static p => p is not null).Select(static p => p!.Id);

    public double CpuSeconds => _processes.Sum(static p => p is null ? 0 : Machine.CpuSeconds(p.Id));

    public void Start(int member) =>
        _processes[member] = Process.Start(
            Environment.ProcessPath!, ["member", Directory, $"{member + 1}", _machine, .. _ports.Select(static p => $"{p}")]);

    /// <summary>Kills a member with SIGKILL and waits for it to exit.</summary>
    public async Task KillAsync(int member)
    {
        if (_processes[member] is { } process)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
            _processes[member] = null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        for (int i = 0; i < _processes.Length; i++)
        {
            await KillAsync(i);
        }

        System.IO.Directory.Delete(Directory, recursive: true);
    }
}
