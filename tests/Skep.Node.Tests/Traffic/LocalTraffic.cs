using Microsoft.Extensions.Logging;
using Skep.Node.Traffic;
using Skep.Node.Traffic.Serving;
using Skep.V1;

namespace Skep.Node.Tests.Traffic;

/// <summary>The daemon's side of a traffic process with a router, whose "processes" run in the test's own.</summary>
internal sealed class LocalTraffic : IAsyncDisposable
{
    private readonly List<Task> _processes = [];
    private readonly ILoggerFactory _logs;
    private readonly string _directory;
    private readonly KeptLog _log;
    private CancellationTokenSource _ending = new();
    private Task _running = Task.CompletedTask;
    private bool _outlivesDaemon;

    public LocalTraffic(string directory, KeptLog log)
    {
        (_directory, _log, _logs) = (directory, log, new UndisposedLogs(log));
        Process = Create("first");
    }

    public string Address { get; } = $"127.0.0.1:{Ports.Free()}";

    public TrafficProcess Process { get; private set; }

    /// <summary>The daemon's clock.</summary>
    public SkippingClock Clock { get; } = new();

    /// <summary>Completes when the first process has ended.</summary>
    public Task FirstProcess => _processes[0];

    /// <summary>Why processes cannot start; null if they can.</summary>
    public string? StartError { get; set; }

    public async Task StartAsync()
    {
        await Process.OpenAsync(_ending.Token);
        _running = Task.Run(() => Process.RunAsync(_ending.Token));
    }

    /// <summary>Stops the daemon's side and leaves the process running, as <c>systemctl stop</c> does.</summary>
    public async Task StopDaemonAsync()
    {
        _outlivesDaemon = true;
        await LeaveAsync();
        _outlivesDaemon = false;
    }

    /// <summary>Follows a stopped daemon with one of another build.</summary>
    public Task StartUpgradedDaemonAsync()
    {
        _ending.Dispose();
        (Process, _ending) = (Create("upgraded"), new());
        return StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (!_ending.IsCancellationRequested)
        {
            await LeaveAsync();
        }
        await TrafficProcess.StopAsync(_directory, TimeProvider.System, CancellationToken.None);
        await Task.WhenAll(_processes);
        _ending.Dispose();
        _logs.Dispose();
    }

    private TrafficProcess Create(string build)
    {
        var settings = new TrafficSettings { Build = build, Router = new() { Http = Address } };
        return new(new(_directory, settings, Clock) { Run = RunProcessAsync, OutlivesDaemon = () => _outlivesDaemon }, _log);
    }

    private async Task LeaveAsync()
    {
        await _ending.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await Process.LeaveAsync();
        Process.Dispose();
    }

    private async Task<int> RunProcessAsync(string directory, CancellationToken kill)
    {
        using TrafficServer server =
            StartError is null ? new(directory, _ => _logs, TimeProvider.System) : throw new IOException(StartError);
        _processes.Add(server.RunAsync(Task.Run, whyRoot: null));
        await _processes[^1];
        return 0;
    }

    /// <summary>The system's clock, plus the time that a test has skipped. Timers are not affected.</summary>
    internal sealed class SkippingClock : TimeProvider
    {
        private long _skipped;

        public void Skip(TimeSpan time) => Interlocked.Add(ref _skipped, (long)(time.TotalSeconds * TimestampFrequency));

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _skipped);
    }

    private sealed class UndisposedLogs(KeptLog log) : ILoggerFactory
    {
        public ILogger CreateLogger(string categoryName) => log;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
