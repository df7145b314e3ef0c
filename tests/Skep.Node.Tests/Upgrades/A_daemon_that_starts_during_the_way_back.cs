using System.Diagnostics;
using Microsoft.Extensions.Time.Testing;
using Skep.Node.StateFiles;
using Skep.Node.Upgrades;

namespace Skep.Node.Tests.Upgrades;

/// <summary>systemd may start the daemon while the watcher is still putting the former programs back.</summary>
public sealed class A_daemon_that_starts_during_the_way_back : IDisposable
{
    private readonly string _state = Directory.CreateTempSubdirectory("skep-upgrade-").FullName;

    public void Dispose() => Directory.Delete(_state, recursive: true);

    [Fact]
    public async Task Waits_until_the_watcher_has_ended()
    {
        (UpgradeDirectory directory, FakeTimeProvider time) = (new(_state), new());
        directory.Prepare();
        directory.Try("abc@1");
        Task waiting;
        await using (new FileStream(directory.WatchLock, FileMode.Create, FileAccess.ReadWrite, FileShare.None))
        {
            Assert.True(UpgradeWatch.WaitForReturnAsync(directory, time, default).IsCompletedSuccessfully, "a trial must not wait");
            directory.Explain("its swarmd exited without an error message");
            waiting = UpgradeWatch.WaitForReturnAsync(directory, time, default);
            Assert.False(waiting.IsCompleted);
        }

        time.Advance(TimeSpan.FromSeconds(1));

        await waiting;
    }

    [Fact]
    public async Task Is_told_apart_from_one_that_runs_the_failed_program()
    {
        string program = Path.Combine(_state, "cat");
        await Copy();
        using Process failed = Start();
        await Copy();
        using Process former = Start();

        Assert.Equal((true, false), (DaemonProcess.RunsReplacedBinary(failed.Id), DaemonProcess.RunsReplacedBinary(former.Id)));
        failed.StandardInput.Close();
        former.StandardInput.Close();
        await Task.WhenAll(failed.WaitForExitAsync(), former.WaitForExitAsync());
        Assert.False(DaemonProcess.RunsReplacedBinary(failed.Id));

        // By another process: a child that this one forks meanwhile would hold the file open for writing.
        async Task Copy()
        {
            using var copy = Process.Start("cp", ["--remove-destination", "/bin/cat", program]);
            await copy.WaitForExitAsync();
        }

        Process Start() => Process.Start(new ProcessStartInfo(program) { RedirectStandardInput = true })!;
    }
}
