namespace Skep.Acceptance.Streams;

public sealed class A_worker_with_a_broker
{
    [Fact]
    public async Task Needs_an_administrators_consent_once_access_is_closed()
    {
        await using SkepCluster c = await Brokers.StartAsync(managers: 1);
        await c.OkAsync("streams", "allow", "*", "read", "public");
        await c.OkAsync("streams", "access", "closed");
        Task StatusHas(string text) => Wait.Until(
            $"the status says: {text}",
            async () => (await c.CtlAsync("cluster", "status")).Output.Contains(text, StringComparison.Ordinal),
            c.LogsAsync);

        c.Join("worker", await c.WorkerTokenAsync(), Brokers.Flags());
        await StatusHas("Node worker cannot register its broker");
        await StatusHas("Streams: 1 broker");

        await c.OkAsync("node", "update", "worker", "--label-add", "skep.streams.allowed=true");
        await StatusHas("Streams: 2 brokers; healthy");

        c.JoinManager("manager", await c.ManagerTokenAsync(), Brokers.Flags());
        await StatusHas("Streams: 3 brokers; healthy");
    }
}
