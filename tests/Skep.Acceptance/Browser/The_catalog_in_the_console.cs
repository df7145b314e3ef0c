using static Microsoft.Playwright.Assertions;

namespace Skep.Acceptance.Browser;

public sealed class The_catalog_in_the_console(ConsoleCluster console) : IClassFixture<ConsoleCluster>
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    [Fact]
    public async Task Shows_the_command_that_builds_a_missing_image()
    {
        await using ConsoleTab tab = await console.OpenAsync();

        await tab.FollowAsync("Catalog", "postgres");

        await Expect(tab.Card("Build its images first")).ToContainTextAsync("swarmctl catalog build postgres");
        await tab.ShowsAsync("What can be lost");
        await Expect(tab.Button("Install")).ToHaveCountAsync(0);
        await tab.IsAccessibleAsync();
    }

    [Fact]
    public async Task Installs_shares_and_changes_a_package_with_its_form()
    {
        SkepCluster c = await console.GetAsync();
        await AddSourceAsync(c);
        await using ConsoleTab tab = await console.OpenAsync();
        await tab.FollowAsync("Catalog");
        await tab.ShowsAsync(Markup);
        await tab.IsAccessibleAsync();

        await tab.FollowAsync("mine/wiki");
        await tab.Button("Plan").ClickAsync();
        await Expect(tab.Card("Problems")).ToContainTextAsync("the input DOMAIN is required");
        await tab.Field("DOMAIN").FillAsync("wiki.test");
        await tab.Button("Plan").ClickAsync();
        await Expect(tab.Card("Plan for wiki")).ToContainTextAsync("wiki_web");
        await tab.IsAccessibleAsync();
        await tab.Button("Install").ClickAsync();

        await Expect(tab.Card("Package wiki 1.0.0")).ToContainTextAsync("Open wiki.test");
        string password = (await c.OkAsync("stack", "values", "wiki", "PASSWORD")).Trim();
        await tab.Button("Show generated values").ClickAsync();
        await tab.ShowsAsync(password);
        await tab.Button("Share").ClickAsync();
        await tab.Field("Team").FillAsync("team=shop");
        await tab.ConfirmAsync("Share");
        await Expect(tab.Card("Access")).ToContainTextAsync("team=shop");
        await tab.IsAccessibleAsync();

        await tab.FollowAsync("Upgrade or change");
        await Expect(tab.Field("DOMAIN")).ToHaveValueAsync("wiki.test");
        await tab.Field("THEME").SelectOptionAsync("dark");
        await tab.Button("Plan").ClickAsync();
        await tab.Button("Upgrade").ClickAsync();
        await Expect(tab.Card("Package wiki 1.0.0")).ToContainTextAsync("Open wiki.test, which is dark");

        Assert.Equal(password, (await c.OkAsync("stack", "values", "wiki", "PASSWORD")).Trim());
        string audit = await c.OkAsync("audit", "--format", "json");
        Assert.Contains("Stacks/GetValues", audit);
        Assert.DoesNotContain(password, audit + await c.LogsAsync());
    }

    private static async Task AddSourceAsync(SkepCluster c)
    {
        string directory = Directory.CreateDirectory(Path.Combine(c.Directory, "wiki")).FullName;
        await File.WriteAllTextAsync(Path.Combine(directory, "compose.yaml"), $$"""
            x-skep:
              name: wiki
              version: 1.0.0
              description: "{{Markup}}"
              inputs:
                DOMAIN: { type: host }
                THEME: { choices: [light, dark], default: light }
                PASSWORD: { generate: password }
              notes: Open $DOMAIN, which is $THEME
            services:
              web:
                image: absent:1
                environment: [THEME=$THEME, PASSWORD=$PASSWORD]
                deploy: { replicas: 0 }
            """);
        await c.OkAsync("catalog", "source", "add", "mine", directory);
    }
}
