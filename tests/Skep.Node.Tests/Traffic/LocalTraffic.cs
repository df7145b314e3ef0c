using Microsoft.Extensions.Logging;
using Skep.Node.Traffic;
using Skep.Node.Traffic.Serving;
using Skep.V1;

namespace Skep.Node.Tests.Traffic;

/// <summary>The daemon's side of a traffic process with a router, whose "processes" run in the test's own.</summary>
internal sealed class LocalTraffic : IAsyncDisposable
{
    private readonly CancellationTokenSource _ending = new();
    private readonly List<Task> _processes = [];
    private readonly ILoggerFactory _logs;
    private Task _running = Task.CompletedTask;

    public LocalTraffic(string directory, KeptLog log)
    {
        _logs = new UndisposedLogs(log);
        var settings = new TrafficSettings { Router = new() { Http = Address } };
        Process = new(new(directory, settings, TimeProvider.System) { Run = RunProcessAsync, OutlivesDaemon = static () => false }, log);
    }

    public string Address { get; } = $"127.0.0.1:{Ports.Free()}";

    public TrafficProcess Process { get; }

    /// <summary>Why processes cannot start; null if they can.</summary>
    public string? StartError { get; set; }

    public async Task StartAsync()
    {
        await Process.OpenAsync(_ending.Token);
        _running = Task.Run(() => Process.RunAsync(_ending.Token));
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await Process.LeaveAsync();
        Process.Dispose();
        await Task.WhenAll(_processes);
        _ending.Dispose();
        _logs.Dispose();
    }

    private async Task<int> RunProcessAsync(string directory, CancellationToken kill)
    {
        using TrafficServer server =
            StartError is null ? new(directory, _ => _logs, TimeProvider.System) : throw new IOException(StartError);
        _processes.Add(server.RunAsync(Task.Run, whyRoot: null));
        await _processes[^1];
        return 0;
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
