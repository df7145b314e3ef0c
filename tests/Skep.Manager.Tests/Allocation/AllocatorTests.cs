using System.Diagnostics.Metrics;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Manager.Allocation;
using Skep.Store;
using Skep.TestObjects;

namespace Skep.Manager.Tests.Allocation;

public sealed class AllocatorTests
{
    [Fact]
    public async Task Tasks_are_taken_on_at_the_start_and_as_they_come()
    {
        using var store = new ClusterStore(TimeProvider.System);
        await using var allocator = new Allocator(store, TimeProvider.System, NullLogger<Allocator>.Instance);
        using StoreSubscription watch = store.Subscribe();
        CancellationToken ct = TestContext.Current.CancellationToken;
        await store.UpdateAsync(tx => tx.Create(A.Task("t1", "", state: TaskState.New)), ct);
        allocator.Start();
        await PendingAsync(watch, "t1");

        await store.UpdateAsync(tx => tx.Create(A.Task("t2", "", state: TaskState.New)), ct);

        await PendingAsync(watch, "t2");
    }

    [Fact]
    public async Task An_exhausted_subnet_is_logged_and_counted()
    {
        using var store = new ClusterStore(TimeProvider.System);
        var log = new KeptLog(LogLevel.Warning);
        await using var allocator = new Allocator(store, TimeProvider.System, log.For<Allocator>());
        CancellationToken ct = TestContext.Current.CancellationToken;
        await store.UpdateAsync(
            tx =>
            {
                tx.Create(A.Overlay("back").With(n => n.Ipam.Configs[0].Subnet = "10.0.1.0/30"));
                foreach (string id in (string[])["t1", "t2"])
                {
                    tx.Create(A.With(A.Task(id, "", state: TaskState.New), t =>
                        t.Spec.Networks.Add(new NetworkAttachmentConfig { Target = "back" })));
                }
            },
            ct);

        allocator.Start();

        string warning = (await log.NextAsync()).Message;
        Assert.Contains("network back has no free address in subnet 10.0.1.0/30 (2 addresses)", warning, StringComparison.Ordinal);
        List<int> counts = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, self) =>
        {
            if (instrument.Name == "skep.networks.exhausted_subnets")
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<int>((_, count, _, _) => counts.Add(count));
        listener.Start();
        listener.RecordObservableInstruments();
        Assert.Contains(1, counts);
    }

    private static async Task PendingAsync(StoreSubscription watch, string taskId)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        try
        {
            await foreach (StoreCommit commit in watch.Commits.ReadAllAsync(timeout.Token))
            {
                if (commit.Changes.Any(c => c.Object is SwarmTask t && t.Id == taskId && t.Status.State == TaskState.Pending))
                {
                    return;
                }
            }
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"timed out while waiting for {taskId} to become PENDING");
        }
    }
}
