using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using Skep.Linux;
using Skep.Node;
using Skep.Node.StateFiles;

namespace Swarmd.Install;

/// <summary>The daemon on a machine without systemd, such as a container: an unsupervised process with its own log file.</summary>
internal sealed class UnsupervisedDaemon(string stateDirectory) : DaemonService
{
    private const string LogFile = "/var/log/swarmd.log";
    private const int LastLines = 20;
    private const int Terminate = 15;
    private static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan StopWithin = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    public override string Name =>
        "swarmd (no systemd: after a reboot, start it with sudo swarmd install)";

    public override Task<bool> DefineAsync(string binaries, CancellationToken ct) => Task.FromResult(false);

    public override Task<bool> RunsAsync(CancellationToken ct) => Task.FromResult(DaemonProcess.Find(stateDirectory) is not null);

    public override async Task StartAsync(string binaries, CancellationToken ct)
    {
        await StopAsync(ct);
        string directory = Directory.CreateTempSubdirectory("swarmd-start-").FullName;
        try
        {
            string path = Path.Combine(directory, "ready");
            using var ready = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            ready.Bind(new UnixDomainSocketEndPoint(path));
            long before = File.Exists(LogFile) ? new FileInfo(LogFile).Length : 0;
            var start = new ProcessStartInfo(
                "setsid",
                [
                    "/bin/sh",
                    "-c",
                    $"exec \"$0\" --config {SettingsFile.FilePath} </dev/null >>{LogFile} 2>&1",
                    $"{binaries}/swarmd",
                ])
            {
                WorkingDirectory = "/",
                Environment = { [ReadyNotice.SocketVariable] = path },
            };
            using Process daemon = Process.Start(start)!;
            await WaitAsync(daemon, ready, before, ct);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private async Task StopAsync(CancellationToken ct)
    {
        if (DaemonProcess.Find(stateDirectory) is { } daemon)
        {
            _ = Libc.Kill(daemon, Terminate);
        }
        long began = Stopwatch.GetTimestamp();
        while (DaemonProcess.Find(stateDirectory) is { } still)
        {
            if (Stopwatch.GetElapsedTime(began) > StopWithin)
            {
                throw new NodeStartException(
                    $"swarmd (process {still}) did not exit within {StopWithin.TotalSeconds:0} s after SIGTERM; {LogFile} may show why");
            }
            await Task.Delay(Pause, ct);
        }
    }

    public override async Task RemoveAsync(CancellationToken ct)
    {
        await StopAsync(ct);
        File.Delete(LogFile);
    }

    private static async Task WaitAsync(Process daemon, Socket ready, long logBefore, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(StartWithin);
        byte[] notice = new byte[1024];
        Task<int> told = ready.ReceiveAsync(notice, timeout.Token).AsTask();
        try
        {
            if (await Task.WhenAny(told, daemon.WaitForExitAsync(timeout.Token)) == told
                && Encoding.UTF8.GetString(notice, 0, await told).StartsWith(
                    ReadyNotice.Ready, StringComparison.Ordinal))
            {
                return;
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // It is running, but not ready.
        }
        ct.ThrowIfCancellationRequested();
        string output = string.Join('\n', LastLogLines(logBefore));
        throw new NodeStartException(
            daemon.HasExited
                ? $"swarmd exited. Its last log lines:\n{output}"
                : $"swarmd is running but not ready after {StartWithin.TotalMinutes:0} minutes. Its last log lines:\n{output}\nFull "
                    + $"log: {LogFile}");
    }

    private static IEnumerable<string> LastLogLines(long from)
    {
        using FileStream log = new(LogFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        log.Position = Math.Min(from, log.Length);
        using var reader = new StreamReader(log);
        return reader.ReadToEnd().TrimEnd().Split('\n').TakeLast(LastLines);
    }
}
