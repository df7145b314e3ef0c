using System.Text.Json;
using Skep.Acceptance.Streams;

namespace Skep.Acceptance.Pipelines;

public sealed class A_pipeline_with_transactions
{
    private const string Definition =
        "name = revenue\nsource = orders\nfield = price\nsketch = sum\nwindow = 1s\ngrace = 1s\ntarget = revenue\n";

    [Fact]
    public async Task Counts_each_record_once_beside_a_frozen_predecessor_and_across_an_update()
    {
        Programs.Need();
        await using SkepCluster c = new() { Program = ReadablePrograms.Swarmd };
        await c.FoundAsync(Brokers.Flags());
        await Brokers.ServeAsync(c, 1);
        await Brokers.OkAsync(c, "create", "orders");
        await OrderAsync(c, 1);
        Assert.Equal(1, JsonElement.Parse(await PipelineCluster.OkAsync(c, Definition, "try", "-")).Number("sum"));
        Assert.DoesNotContain("revenue", await Brokers.OkAsync(c, "ls"), StringComparison.Ordinal);
        await PipelineCluster.OkAsync(c, Definition, "create", "-");
        await TotalAsync(c, 1);
        await c.OkAsync("service", "scale", "pipeline-revenue=0");
        await Wait.Until("its task has stopped", async () => JsonElement.Parse(
            await PipelineCluster.OkAsync(c, null, "inspect", "revenue", "--format", "json")).Number("running") == 0);

        // The orchestrator cannot stop this task, like one on an unreachable node.
        string file = Path.Combine(c.Manager.StateDirectory, "revenue.pipeline");
        await File.WriteAllTextAsync(file, Definition, TestContext.Current.CancellationToken);
        Task<Said> predecessor = Shell.RunAsync(
            Programs.Swarmctl, ["pipeline", "run", file, "--exactly-once", "--server", Brokers.AddressOf(c.Manager)],
            timeout: TimeSpan.FromMinutes(5));
        await OrderAsync(c, 10);
        await TotalAsync(c, 11);
        await OrderAsync(c, 100);
        int pid = Assert.Single(Posix.WithCommandLine(file));
        try
        {
            Posix.Signal(pid, Posix.Stop);
            await c.OkAsync("service", "scale", "pipeline-revenue=1");
            await OrderAsync(c, 1000);
            await TotalAsync(c, 1111);
            await OrderAsync(c, 10_000);
            Posix.Signal(pid, Posix.Continue);
            Assert.Contains("the producer was fenced", (await predecessor).Errors, StringComparison.Ordinal);
        }
        finally
        {
            if (!predecessor.IsCompleted)
            {
                Posix.Signal(pid, Posix.Kill);
            }
        }

        await PipelineCluster.OkAsync(c, Definition + "group by = shop", "update", "-");
        await OrderAsync(c, 100_000);
        JsonElement[] results = await TotalAsync(c, 111_111);
        Assert.Equal("north", results[^1].GetProperty("groups")[0].GetProperty("group").GetProperty("shop").GetString());
    }

    private static async Task OrderAsync(SkepCluster c, int price) =>
        await Brokers.ProduceAsync(c, "orders", [$$"""{"shop":"north","price":{{price}}}"""]);

    // Each digit of the total tells how often one order was counted.
    private static async Task<JsonElement[]> TotalAsync(SkepCluster c, int total)
    {
        JsonElement[] results = [];
        await Wait.Until(
            $"the results add up to {total}",
            async () =>
            {
                results = [.. (await Brokers.ConsumeAsync(c, "revenue")).Select(static r => JsonElement.Parse(r))];
                return results.Sum(static r => r.Number("sum")) >= total;
            },
            async () => (await c.CtlAsync("service", "logs", "pipeline-revenue")).Output + await c.LogsAsync());
        Assert.Equal(total, results.Sum(static r => r.Number("sum")));
        return results;
    }
}
