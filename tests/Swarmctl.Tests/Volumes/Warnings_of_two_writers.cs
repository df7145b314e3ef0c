using Docker.Swarmkit.V1;
using Skep.Specs.Validation;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Volumes;

public sealed class Warnings_of_two_writers
{
    private const string StartFirst = "the old and the new task write to volume data";
    private const string Replicas = "several replicas write to volume data";

    [Theory]
    [InlineData("source=data", "", "")]
    [InlineData("source=data", "--update-order start-first", StartFirst)]
    [InlineData("source=data", "--rollback-order start-first", "choose --rollback-order stop-first")]
    [InlineData("source=data", "--mode global --update-order start-first", StartFirst)]
    [InlineData("source=data", "--mode global", "")]
    [InlineData("source=data", "--replicas 2", Replicas)]
    // This manager, like Docker Swarm, does not know the label.
    [InlineData("source=data", "--replicas 2 --update-order start-first --label skep.volumes=per-node", "skep.volumes has no effect")]
    [InlineData("source=data,readonly", "--replicas 2 --update-order start-first", "")]
    [InlineData("source=data,volume-opt=type=nfs", "--replicas 2", "")]
    [InlineData("source=data-{{.Task.Slot}}", "--replicas 2", "")]
    [InlineData("source=data-{{.Task.Slot}}", "--replicas 2 --update-order start-first", StartFirst)]
    [InlineData("source=data-{{.Task.ID}}", "--replicas 2 --update-order start-first", "")]
    public async Task Are_given_at_create(string mount, string flags, string warning)
    {
        await using FakeManager manager = await new FakeManager().StartAsync();

        CommandResult result = await manager.RunAsync(
        [
            "service", "create", "--name", "db", "--image", "db:1", "--mount", $"type=volume,target=/data,{mount}",
            .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries),
        ]);

        Assert.Equal(0, result.ExitCode);
        string[] warnings = [.. result.Errors.Split('\n').Where(static line => line.Contains("volume", StringComparison.Ordinal))];
        Assert.Equal(warning.Length == 0 ? 0 : 1, warnings.Length);
        Assert.All(warnings, line => Assert.Contains(warning, line, StringComparison.Ordinal));
    }

    [Fact]
    public void Are_repeated_by_an_update_that_replaces_the_tasks_and_by_no_other()
    {
        var before = new ServiceSpec
        {
            Task = new() { Container = new() { Mounts = { new Mount { Type = Mount.Types.Type.Volume, Source = "data" } } } },
            Update = new() { Order = UpdateConfig.Types.UpdateOrder.StartFirst },
        };
        ServiceSpec after = before.Clone();
        after.Update.Parallelism = 2;
        Assert.Empty(ServiceWarnings.Of(before, after, []));

        after.Task.Container.Env.Add("LEVEL=debug");
        Assert.Contains(StartFirst, Assert.Single(ServiceWarnings.Of(before, after, [])).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_manager_that_records_no_volumes_says_so()
    {
        await using FakeManager manager = await new FakeManager().StartAsync();
        CommandResult result = await manager.RunAsync("volume", "ls");
        Assert.Equal(255, result.ExitCode);
        Assert.Contains("does not record volumes", result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_node_does_not_delete_all_copies()
    {
        await using var manager = new FakeManager();
        (await manager.RunAsync("volume", "rm", "data", "--node", "")).Fails("--node is empty: expected the name or ID of a node");
    }
}
