using Skep.Linux;
using Skep.Raft.Log;

namespace Skep.Raft.Tests.Log;

public sealed class WakeSignalTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task Nothing_that_was_brought_is_slept_over()
    {
        const int Things = 100_000;
        using var wake = new WakeSignal();
        int brought = 0;
        int taken = 0;
        var done = new TaskCompletionSource();
        var sleeper = new Thread(() =>
        {
            while (taken < Things)
            {
                wake.WaitUnless(() => Volatile.Read(ref brought) > taken);
                taken = Volatile.Read(ref brought);
            }

            done.SetResult();
        })
        {
            IsBackground = true,
        };
        sleeper.Start();

        // As often as not the sleeper is about to sleep, or has just been woken by the one before.
        await Task.Run(
            () =>
            {
                for (int i = 0; i < Things; i++)
                {
                    Interlocked.Increment(ref brought);
                    wake.Signal();
                }
            },
            TestContext.Current.CancellationToken);
        await done.Task.WaitAsync(Timeout, TestContext.Current.CancellationToken);
        Assert.Equal(Things, taken);
    }

    [Fact]
    public async Task Ringing_while_nobody_sleeps_wakes_nobody_later()
    {
        using var wake = new WakeSignal();
        wake.Signal();
        wake.WaitUnless(static () => true);
        bool rang = false;
        var sleeps = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool> sleeper = Task.Factory.StartNew(
            () =>
            {
                wake.WaitUnless(() => !sleeps.TrySetResult());
                return Volatile.Read(ref rang);
            },
            TestContext.Current.CancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        await sleeps.Task.WaitAsync(Timeout, TestContext.Current.CancellationToken);
        Volatile.Write(ref rang, true);
        wake.Signal();
        Assert.True(await sleeper.WaitAsync(Timeout, TestContext.Current.CancellationToken));
    }
}
