using Microsoft.Playwright;
using Skep.Acceptance.Networks;
using Skep.Acceptance.Stacks;
using static Microsoft.Playwright.Assertions;

namespace Skep.Acceptance.Browser;

/// <summary>A user with a role for one team's label, a browser, and real containers.</summary>
public sealed class The_operator_of_a_team
{
    private const string Text = "Compose file as YAML", Variables = "Variables as KEY=VALUE";

    private const string Compose = """
        services:
          db:
            image: busybox
            init: true
            command: [sh, -c, "echo start >>/data/log; exec sleep 1000"]
            volumes: [data:/data]
          web:
            image: busybox
            init: true
            command: [sh, -c, '[ -n "$$SMTP_HOST" ] && exec sleep 1000; echo FATAL: SMTP_HOST is not set; exit 1']
            environment:
              SMTP_HOST: ${SMTP_HOST}
            depends_on: [db]
            deploy: { update_config: { monitor: 2s } }
        volumes:
          data:
        """;

    [Fact]
    public async Task Edits_the_stack_breaks_it_rolls_it_back_and_finds_the_error_of_a_task_that_is_gone()
    {
        ConsoleTab.Need();
        await using LanCluster c = await LanCluster.StartAsync(1, static _ => ["--console", "127.0.0.1:8080"]);
        _ = (await c.Skep.CtlWithInputAsync(ConsoleTab.Password, "user", "add", "ann", "--password-file", "-")).Ok;
        await c.Skep.OkAsync("user", "role", "ann", "operator", "--label", "team=shop", "--secrets");
        await c.Skep.CreateAsync("shop-of-others", "exec sleep 1000", "--replicas", "0");
        using Project project = new(c, "shop", Compose);
        project.Write(".env", "SMTP_HOST=mail\n");
        await DeployFromCiAsync(c, project);
        await using ConsoleTab tab = await ConsoleTab.OpenAsync("http://127.0.0.1:8080", ChromiumOn(c[1], project));
        await tab.LogInAsync("ann");

        await FindTheStackAsync(tab);
        await BreakItAsync(tab);
        await c.Skep.OkAsync("cluster", "update", "default", "--taskhistory", "0"); // as if many tasks had come and gone
        await RollItBackAsync(tab);

        await c.UntilAsync("the failed tasks are gone", async () => (await c.Skep.TasksAsync("shop_web")).Count == 1);
        await tab.FollowAsync("Logs");
        await tab.Field("Search logs").FillAsync("fatal");
        await Expect(tab.Field("Lines")).ToContainTextAsync("shop_web.1 FATAL: SMTP_HOST is not set");
        Assert.Equal("start\n", await c.Skep.OkAsync("exec", "shop_db.1", "cat", "/data/log"));
        await tab.FollowAsync("Tokens");
        await Expect(tab.Card("API tokens").Locator("time")).ToHaveCountAsync(2); // its creation, and its last use
    }

    private static async Task DeployFromCiAsync(LanCluster c, Project project)
    {
        string token = (await c.Skep.OkAsync("token", "create", "ci", "--user", "ann")).Trim();
        _ = (await project.RunWithTokenAsync(token, "stack", "deploy")).Ok;
    }

    private static string ChromiumOn(LanNode node, Project project)
    {
        project.Write("chromium", $"#!/bin/sh\nexec {string.Join(' ', node.Machine.Wrapper)} {ConsoleTab.Chromium} \"$@\"\n");
        File.SetUnixFileMode(project.PathOf("chromium"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return project.PathOf("chromium");
    }

    private static async Task FindTheStackAsync(ConsoleTab tab)
    {
        await tab.ShowsAsync("All is well");
        await tab.Button("Search").ClickAsync();
        await tab.Field("Search everything").FillAsync("shop");
        await Expect(tab.Card("Matching services").GetByRole(AriaRole.Link)).ToHaveTextAsync(["shop_db running", "shop_web running"]);
        await tab.IsAccessibleAsync();
        await tab.Page.Keyboard.PressAsync("Enter");

        await Expect(tab.Card("Dependencies")).ToContainTextAsync("needs db started");
        await Expect(tab.Card("Volumes")).ToContainTextAsync("in use");
        await tab.ShowsAsync("not scheduled");
        await tab.IsAccessibleAsync();
    }

    private static async Task BreakItAsync(ConsoleTab tab)
    {
        await tab.FollowAsync("Edit");
        await tab.ReplaceLineAsync(Text, "environment:", "enviroment:");
        await Expect(tab.Card("Problems")).ToContainTextAsync("did you mean \"environment\"");
        await Expect(tab.Field(Text).Locator(".cm-lintRange-error")).ToContainTextAsync(["enviroment"]);
        await tab.IsAccessibleAsync();

        await tab.ReplaceLineAsync(Text, "enviroment:", "environment:");
        await tab.ReplaceLineAsync(Variables, "SMTP_HOST=mail", "SMTP_HOST=");
        await tab.Button("Plan").ClickAsync();
        await Expect(tab.Card("Plan for shop")).ToContainTextAsync("Its tasks restart");
        await tab.Button("Deploy").ClickAsync();
        await Expect(tab.Card("Needs attention")).ToContainTextAsync("FATAL: SMTP_HOST is not set");
        await Expect(tab.Link("View logs")).ToBeVisibleAsync();
        await tab.IsAccessibleAsync();
    }

    private static async Task RollItBackAsync(ConsoleTab tab)
    {
        await tab.FollowAsync("Cluster");
        await Expect(tab.Card("Needs attention")).ToContainTextAsync("shop");
        await tab.Card("Stacks").GetByRole(AriaRole.Link, new() { Name = "shop" }).ClickAsync();
        await tab.Button("Roll back to 1").ClickAsync();
        await tab.ConfirmAsync("Roll back");

        await tab.FollowAsync("History");
        ILocator rollback = tab.Card("History").GetByRole(AriaRole.Row).Filter(new() { HasText = "rollback to 1" });
        await Expect(rollback).ToContainTextAsync("deployed");
        await tab.IsAccessibleAsync();
    }
}
