using Skep.Bench.Shared;

namespace Skep.Bench.Network;

/// <summary>
/// The time from the timestamp of a new service's RUNNING status, which its node sets, to the first successful request by name from
/// another node. Both nodes already have a task on the network.
/// </summary>
internal static class StartBench
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(5);

    public static Task RunAsync(Rig rig, Options options)
    {
        int count = 0;
        return Results.InTurnsAsync(
            $"From RUNNING to the first response by name on another node, ms; a request starts every {Interval.TotalMilliseconds} ms",
            options.Rounds,
            rig,
            async contender =>
            {
                (Orchestrator orchestrator, string service) = (contender.Orchestrator, $"new{++count}");
                Task<DateTime> response = FirstResponseAsync(contender.Client, orchestrator.NameOf(service));
                await orchestrator.CreateAsync(service, orchestrator.On(rig.Machines[1]));
                DateTime responded = await response;
                DateTime? running = null;
                await Machine.UntilAsync(
                    "the status RUNNING", Orchestrator.Timeout, Orchestrator.Step,
                    async () => (running = await orchestrator.RunningSinceAsync(service)) is not null);
                await orchestrator.RemoveAsync(service);
                return (responded - running!.Value).TotalMilliseconds;
            });
    }

    // Requests overlap, so that a lost one does not delay the next.
    private static async Task<DateTime> FirstResponseAsync(ContainerNetwork client, string name)
    {
        var first = new TaskCompletionSource<DateTime>(TaskCreationOptions.RunContinuationsAsynchronously);
        async Task RequestAsync()
        {
            if (await client.TryRequestAsync(name, TimeSpan.FromMilliseconds(500)) is null)
            {
                first.TrySetResult(DateTime.UtcNow);
            }
        }

        List<Task> requests = [];
        await Machine.UntilAsync($"a response of {name}", Orchestrator.Timeout, Interval, () =>
        {
            requests.Add(RequestAsync());
            return Task.FromResult(first.Task.IsCompleted);
        });
        await Task.WhenAll(requests);
        return await first.Task;
    }
}
