using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Skep.Acceptance.Browser;

public sealed class A_broken_deployment(ConsoleCluster console) : IClassFixture<ConsoleCluster>
{
    private const string Script = "[ $MODE != broken ] && exec sleep 1000; echo FATAL: SMTP_HOST is not set; exit 1";

    [Fact]
    public async Task Explains_itself_on_the_first_page_is_rolled_back_and_causes_two_alerts()
    {
        SkepCluster c = await console.GetAsync();
        await using Webhook hook = await Webhook.AddToAsync(c);
        await c.CreateAsync("api", Script, "--env", "MODE=good", "--detach=false");
        _ = (await c.CtlWithInputAsync(ConsoleTab.Password, "user", "add", "ann", "--password-file", "-")).Ok;
        await c.OkAsync("user", "role", "ann", "operator");
        await using ConsoleTab tab = await ConsoleTab.OpenAsync($"http://{c.Manager.Flag("--console")}");
        await tab.LogInAsync("ann");

        await DeployAPastedFileFromADraftAsync(tab);
        JsonNode alert = await hook.GetsAsync("service", "firing");
        await tab.Button("Restart").ClickAsync();
        await tab.ConfirmAsync("Restart");

        await tab.FollowAsync("Cluster");
        foreach (string text in (string[])["exit 1; the update is paused", "FATAL: SMTP_HOST is not set", "revision 2 by ann"])
        {
            await Expect(tab.Card("Needs attention")).ToContainTextAsync(text);
        }
        await Expect(tab.Card("Needs attention")).Not.ToContainTextAsync("swarmctl");
        await tab.IsAccessibleAsync();
        await tab.Button("Roll back to revision 1").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("MODE=broken → MODE=good");
        await tab.ConfirmAsync("Apply");
        await tab.ShowsAsync("All is well");
        Assert.Equal((string?)alert["incident_id"], (string?)(await hook.GetsAsync("service", "resolved"))["incident_id"]);

        await tab.Page.GotoAsync((string)alert["link"]!);
        await PromoteACanaryAsync(tab, c);
        Assert.Equal(2, hook.Messages.Count);
        Assert.DoesNotMatch("FATAL|broken", alert.ToJsonString());

        await c.CreateAsync("site", Script, "--env", "MODE=good", "--route", "site.test:8080");
        await tab.FollowAsync("Cluster");
        await Expect(tab.Card("Needs attention")).ToContainTextAsync("the cluster has no router");
    }

    private static async Task DeployAPastedFileFromADraftAsync(ConsoleTab tab)
    {
        await tab.FollowAsync("Services", "api", "Edit");
        await tab.Field("Environment").FillAsync("");
        await tab.Field("Environment").EvaluateAsync(
            """
            field => {
                const clipboardData = new DataTransfer();
                clipboardData.setData('text/plain', '# settings\r\nMODE=broken\r\nexport NOTE="a b"\r\n');
                field.dispatchEvent(new ClipboardEvent('paste', { clipboardData }));
            }
            """);
        await tab.FollowAsync("Secrets", "Services", "api", "Edit");
        await Expect(tab.Field("Environment 2")).ToHaveValueAsync("NOTE=a b");
        await tab.Button("Deploy").ClickAsync();
    }

    private static async Task PromoteACanaryAsync(ConsoleTab tab, SkepCluster c)
    {
        await c.OkAsync("service", "update", "api", "--env-add", "MODE=better", "--update-canary", "1", "--update-monitor", "1s");
        await Expect(tab.Card("Rollout")).ToContainTextAsync("api.2 (canary)");
        await tab.ShowsAsync("awaiting a promotion");
        await tab.IsAccessibleAsync();
        await tab.Button("Promote").ClickAsync();
        await tab.ConfirmAsync("Promote");
        await Expect(tab.Card("Rollout")).ToHaveCountAsync(0);
    }
}
