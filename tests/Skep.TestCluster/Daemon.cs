using System.Diagnostics;

namespace Skep.TestCluster;

/// <summary>One swarmd: its state directory, its flags and its process, which can be killed and started again.</summary>
internal sealed class Daemon(string directory, string name, string[] flags, string[] wrapper) : IAsyncDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20);
    private Process? _process;

    public string Name { get; } = name;

    /// <summary>The swarmd that the next start takes.</summary>
    public string Program { get; set; } = Programs.Swarmd;

    /// <summary>How far its clock is ahead from the next start on.</summary>
    public int ClockOffsetDays { get; set; }

    public string StateDirectory { get; } = Path.Combine(directory, name);

    public string LogPath { get; } = Path.Combine(directory, name + ".log");

    /// <summary>Its control socket.</summary>
    public string Socket => Flag("--listen-control-api");

    /// <summary>Where it listens, if it manages.</summary>
    public string Address => Flag("--listen-remote-api");

    /// <summary>Whether it has a port for others, and so can manage.</summary>
    public bool Manages => flags.Contains("--listen-remote-api");

    public int Pid => _process?.Id ?? throw new InvalidOperationException($"{Name} does not run");

    public bool Runs => _process is { HasExited: false };

    /// <summary>The IDs of its traffic processes: two while one drains.</summary>
    public IReadOnlyList<int> TrafficProcesses => Posix.WithCommandLine($"serve-traffic\0{StateDirectory}\0");

    public int ExitCode => _process!.ExitCode;

    public string Log => Posix.Read(LogPath);

    private bool IsRelease => Release.V0_2.Contains(Program) || Release.V0_3.Contains(Program);

    /// <summary>Has this flag another value from the next start on.</summary>
    public void Set(string flag, string value) =>
        flags = Array.IndexOf(flags, flag) is >= 0 and int at
            ? [.. flags[..(at + 1)], value, .. flags[(at + 2)..]]
            : [.. flags, flag, value];

    /// <param name="once">Flags for this start only.</param>
    public Daemon Start(params string[] once)
    {
        // As the guide says for a downgrade by hand.
        if (TrafficProcesses.Count > 0 && IsRelease)
        {
            using var stopping = Process.Start(Programs.Swarmd, ["stop-traffic", "-d", StateDirectory]);
            stopping.WaitForExit();
        }

        // The log is a file, for whatever the daemon starts holds it open longer than the daemon.
        string[] command =
        [
            .. wrapper,
            "/bin/sh",
            "-c",
            "exec env --default-signal=INT \"$0\" \"$@\" </dev/null >>\"$LOG\" 2>&1",
            Program,
            "-d",
            StateDirectory,
            "--hostname",
            Name,
            .. DataPathFlags([.. flags, .. once]),
            .. flags,
            .. once,
        ];
        var start = new ProcessStartInfo(command[0], command[1..]);
        start.Environment["LOG"] = LogPath;
        ShiftedClock.Apply(start, ClockOffsetDays);
        _process?.Dispose();
        _process = Process.Start(start)!;
        return this;
    }

    public void Signal(int signal) => Posix.Signal(Pid, signal);

    public async Task KillAsync()
    {
        Signal(Posix.Kill);
        await EndedAsync();
    }

    /// <summary>Stops it with SIGTERM, and checks that it has stopped in order.</summary>
    public async Task StopAsync()
    {
        Signal(Posix.Terminate);
        int exitCode = await EndedAsync();
        Assert.True(exitCode == 0, $"{Name} exited with {exitCode}:\n{Log}");
    }

    /// <summary>Waits until it has ended by itself.</summary>
    public async Task<int> EndedAsync()
    {
        await Wait.Until($"{Name} ends", () => !Runs);
        return ExitCode;
    }

    public string Flag(
        string name) => Array.IndexOf(flags, name) is >= 0 and int at
            ? flags[at + 1]
            : throw new InvalidOperationException($"{Name} was started without {name}");

    // No test may change the links or firewall rules of the machine itself. 0.2.0 has no data path, and lacks the flag.
    private string[] DataPathFlags(string[] given) =>
        given.Contains("--data-path-addr") || Release.V0_2.Contains(Program)
        || wrapper.Any(static word => word == "netns" || word.StartsWith("--net", StringComparison.Ordinal))
            ? []
            : ["--data-path-addr", "none"];

    public async ValueTask DisposeAsync()
    {
        if (!Runs)
        {
            return;
        }
        Signal(Posix.Continue);
        Signal(Posix.Terminate);
        using var timeout = new CancellationTokenSource(StopTimeout);
        try
        {
            await _process!.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            _process!.Kill();
            await _process.WaitForExitAsync(CancellationToken.None);
        }
    }
}
