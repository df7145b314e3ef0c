using Skep.Acceptance.Streams;

namespace Skep.Acceptance.Pipelines;

public sealed class A_pipeline_that_passes_records_on
{
    private const string Definition =
        "name = crawl\nsource = links\nfilter = status = 200\nselect = url\nunique = url\nunique error = 0.001%\ntarget = frontier\n";

    [Fact]
    public async Task Drops_repeats_across_a_restart_and_names_a_full_filter_until_it_is_enlarged()
    {
        Programs.Need();
        await using SkepCluster c = new() { Program = ReadablePrograms.Swarmd };
        await c.FoundAsync(Brokers.Flags());
        await Brokers.ServeAsync(c, 1);
        Task<string> WhyAsync() => PipelineCluster.OkAsync(c, null, "why", "crawl");
        async Task PassesAsync(string written, string passed)
        {
            await Brokers.ProduceAsync(
                c, "links", written.Select(static url => $$"""{"url":"{{url}}","status":{{(url == '-' ? 404 : 200)}}}"""));
            await Wait.Until(
                "the records arrive", async () => (await Brokers.ConsumeAsync(c, "frontier")).Length >= passed.Length, c.LogsAsync);
            Assert.Equal(passed.Select(static url => $$"""{"url":"{{url}}"}"""), await Brokers.ConsumeAsync(c, "frontier"));
        }
        await PipelineCluster.OkAsync(c, Definition + "unique keys = 3", "create", "-");

        await PassesAsync("a-bacd", "abcd");
        Assert.Contains("the filter of unique is full", await WhyAsync(), StringComparison.Ordinal);

        await PipelineCluster.OkAsync(c, Definition + "unique keys = 100", "update", "-");
        await PassesAsync("abeef", "abcdef");
        Assert.DoesNotContain("is full", await WhyAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Fails_with_the_reason_while_its_target_refuses_a_record()
    {
        Programs.Need();
        await using SkepCluster c = new() { Program = ReadablePrograms.Swarmd };
        await c.FoundAsync(Brokers.Flags());
        await Brokers.ServeAsync(c, 1);
        await Brokers.OkAsync(c, "create", "copies", "--config", "cleanup.policy=compact");
        await PipelineCluster.OkAsync(c, "name = copy\nsource = links\nselect = *\ntarget = copies\n", "create", "-");

        await Brokers.ProduceAsync(c, "links", ["without a key"]);
        await Wait.Until(
            "the task has failed",
            async () => (await c.CtlAsync("service", "logs", "pipeline-copy")).Errors.Contains("refuses its", StringComparison.Ordinal));
        await Brokers.OkAsync(c, "config", "copies", "cleanup.policy=delete");

        await Wait.Until("the record arrives", async () => await Brokers.ConsumeAsync(c, "copies") is ["without a key"], c.LogsAsync);
    }
}
