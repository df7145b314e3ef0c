using Docker.Swarmkit.V1;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Skep.Acceptance.Browser;

public sealed class Daily_jobs_in_the_console(ConsoleCluster console) : IClassFixture<ConsoleCluster>
{
    [Fact]
    public async Task A_task_is_replaced_and_the_removal_of_its_service_has_an_author()
    {
        SkepCluster c = await console.GetAsync();
        await c.CreateAsync("pair", "exec sleep 1000", "--replicas", "2");
        List<SwarmTask> before = [.. (await c.RunsAsync("pair", 2)).OrderBy(static task => task.Slot)];
        await using ConsoleTab tab = await console.OpenAsync();

        await tab.SearchAsync(before[0].Id);
        await tab.FollowAsync("Overview");
        await tab.Button("Replace pair.1").ClickAsync();
        await tab.ConfirmAsync("Replace");

        Assert.Contains(await c.RunsAsync("pair", 2, task => task.Id != before[0].Id), task => task.Id == before[1].Id);
        await c.RemoveAsync("pair");
        await tab.FollowAsync("Cluster");
        await Expect(tab.Card("Changes").GetByRole(AriaRole.Row).Filter(new() { HasText = "pair" }).Filter(new() { HasText = "removed" }))
            .ToContainTextAsync("(control socket)");
    }

    [Fact]
    public async Task A_secret_is_changed_for_the_service_that_reads_it()
    {
        SkepCluster c = await console.GetAsync();
        _ = (await c.CtlWithInputAsync("old", "secret", "create", "key")).Ok;
        await c.OkAsync("service", "create", "--name", "reader", "--image", "absent:1", "--replicas", "0", "--secret", "key");
        await using ConsoleTab tab = await console.OpenAsync();

        await tab.FollowAsync("Secrets");
        await tab.Button("Change").ClickAsync();
        await tab.Field("Text").FillAsync("new");
        await tab.IsAccessibleAsync();
        await tab.ConfirmAsync("Change");

        SecretReference reference = Assert.Single((await c.ServiceAsync("reader")).Spec.Task.Container.Secrets);
        Assert.Equal(("key.2", "key"), (reference.SecretName, reference.File.Name));
    }

    [Fact]
    public async Task A_topic_is_created_unless_it_has_more_replicas_than_there_are_brokers()
    {
        SkepCluster c = await console.GetAsync();
        await using ConsoleTab tab = await console.OpenAsync();
        await tab.FollowAsync("Streams");
        await Expect(tab.Card("Brokers")).ToContainTextAsync("alive");

        await tab.Button("New topic").ClickAsync();
        await tab.Field("Name").FillAsync("clicks");
        await tab.Field("Partitions").FillAsync("3");
        await tab.Field("Replication factor").FillAsync("2");
        await tab.Field("Settings").FillAsync("retention.ms=86400000");
        await tab.Button("Create").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("replication factor 2: expected 1 to 1");
        await tab.Field("Replication factor").FillAsync("");
        await tab.ConfirmAsync("Create");

        await tab.SearchAsync("clicks");
        await tab.ShowsAsync("retention.ms=86400000");
        Assert.Contains("StreamsOverview/CreateTopic", await c.OkAsync("audit", "--format", "json"));
    }

    [Fact]
    public async Task ACME_is_set_up_and_its_guide_is_at_hand()
    {
        const string Directory = "https://127.0.0.1:1/directory";
        await using ConsoleTab tab = await console.OpenAsync();
        await tab.FollowAsync("Routes");

        await tab.Button("Set up ACME").ClickAsync();
        await tab.Field("Directory").FillAsync(Directory);
        await tab.ConfirmAsync("Save");

        await Expect(tab.Card("Certificates")).ToContainTextAsync(Directory);
        await tab.Card("Certificates").GetByRole(AriaRole.Link).ClickAsync();
        await tab.Heading("ACME").WaitForAsync();
        await tab.IsAccessibleAsync();
    }
}
