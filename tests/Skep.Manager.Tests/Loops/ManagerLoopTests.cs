using Microsoft.Extensions.Logging.Abstractions;
using Skep.Manager.Loops;

namespace Skep.Manager.Tests.Loops;

public sealed class ManagerLoopTests
{
    [Fact]
    public async Task A_disposed_loop_does_not_start_when_its_manager_becomes_the_leader()
    {
        var loop = new CountingLoop();
        await loop.DisposeAsync();

        // Stopping before the loop's first turn would hide a start, so there are many.
        for (int i = 0; i < 1_000; i++)
        {
            loop.Start();
            await Task.Yield();
            await loop.StopAsync();
        }

        Assert.Equal(0, loop.Runs);
    }

    private sealed class CountingLoop() : ManagerLoop(TimeProvider.System, NullLogger.Instance)
    {
        public int Runs { get; private set; }

        protected override Task RunAsync(CancellationToken ct) => Task.FromResult(Runs++);
    }
}
