using static Microsoft.Playwright.Assertions;

namespace Skep.Acceptance.Browser;

public sealed class The_backups_of_a_stack(ConsoleCluster console) : IClassFixture<ConsoleCluster>
{
    // No node has an engine.
    private const string Compose = """
        x-skep: { backup: { repository: offsite } }
        services:
          web: { image: "absent:1", deploy: { replicas: 0 } }
        """;

    [Fact]
    public async Task Are_set_up_made_and_restored_without_a_terminal()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/restic"), "needs Debian's restic");
        SkepCluster c = await console.GetAsync();
        await using ConsoleTab tab = await console.OpenAsync();
        await tab.FollowAsync("Volumes");
        await tab.Button("Add a repository").ClickAsync();
        await tab.Field("Name").FillAsync("offsite");
        await tab.Field("Location").FillAsync(Directory.CreateDirectory(Path.Combine(c.Directory, "backups")).FullName);
        await tab.ChoosePasswordAsync();
        await tab.ConfirmAsync("Add");

        await tab.FollowAsync("Stacks", "Deploy a stack");
        await tab.Field("Name").FillAsync("shop");
        await tab.Field("Compose file as YAML").FillAsync(Compose);
        await tab.Button("Plan").ClickAsync();
        await tab.Button("Deploy").ClickAsync();
        await tab.FollowAsync("Backups");
        await tab.Button("Back up now").ClickAsync();
        await tab.ConfirmAsync("Back up");
        await Expect(tab.Button("Restore")).ToBeVisibleAsync();
        await tab.IsAccessibleAsync();

        await c.OkAsync("stack", "rm", "shop");
        await tab.FollowAsync("Stacks");
        await tab.Button("Restore a stack").ClickAsync();
        await tab.Field("Name").FillAsync("shop");
        await tab.ConfirmAsync("Show its backups");
        await tab.Button("Restore").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("shop_web");
        await tab.IsAccessibleAsync();
        await tab.ConfirmAsync("Restore");

        await Expect(tab.Card("Schedule")).ToContainTextAsync("the stack was restored");
        await tab.FollowAsync("Overview", "shop_web");
    }
}
