using System.Security.Cryptography;
using System.Text;
using Docker.Swarmkit.V1;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Skep.Acceptance.Browser;

public sealed class Pages_of_the_console(ConsoleCluster console) : IClassFixture<ConsoleCluster>
{
    private const string Markup = "<img src=x>=1+1";

    private static readonly (string Link, string Text)[] Tour =
    [
        ("Services", "/bin/sh"),
        ("shown", $"note={Markup}"),
        ("Logs", $@"\x1b[2J{Markup}"),
        ("Revisions", "current"),
        ("Spec", Markup),
        ("Edit", "would fit"),
        ("Stacks", "tour"),
        ("tour", "tour_idle"),
        ("Edit", "Compose file"),
        ("Nodes", "Add a node"),
        ("node-1", "shown.1"),
        ("Managers", "leader"),
        ("Pipelines", "There are no pipelines"),
        ("Images", "stores no images"),
        ("Shares", "All shares"),
        ("Volumes", "Backup schedules"),
        ("Alerts", "Nobody is notified"),
        ("Tokens", "There are no tokens"),
        ("Secrets", "new-secret"),
        ("Configs", "new-config"),
        ("new-config", Markup),
        ("Networks", "new-network"),
        ("new-network", "attached.1"),
        ("Routes", "shop.test"),
        ("shop.test", "There are no routers"),
        ("site", "Requests/s"),
        ("Streams", "healthy"),
        ("orders", "In sync"),
        ("Coordination", "zookeeper"),
        ("Guides", "Getting started"),
        ("Users", "this session"),
        ("Audit log", "Create secret"),
        ("Account", "administrator of the cluster"),
        ("Cluster", "B used"),
    ];

    [Fact]
    public async Task All_are_accessible_and_show_markup_and_escape_sequences_as_text()
    {
        SkepCluster c = await console.GetAsync();
        await c.CreateAsync("shown", $@"printf '\033[2J{Markup}\n'; exec sleep 1000", "--label", $"note={Markup}");
        string[] createTopic = ["streams", "create", "orders", "--server", c.Manager.Flag("--streams")];
        await Wait.Until("the broker takes a topic", async () => (await c.CtlAsync(createTopic)).Exit == 0);
        await using ConsoleTab tab = await console.OpenAsync();
        await CreateAsync(tab, "Secrets", "secret", "Text", "hidden");
        await CreateAsync(tab, "Configs", "config", "Text", Markup);
        await CreateAsync(tab, "Networks", "network", "Subnet", "10.20.0.0/24");
        await c.OkAsync("service", "create", "--name", "attached", "--image", "absent:1", "--network", "new-network");
        await c.CreateAsync("tour_idle", "exec sleep 1000", "--replicas", "0", "--label", "com.docker.stack.namespace=tour");
        await c.CreateAsync("site", "exec sleep 1000", "--replicas", "0", "--label", "skep.route=shop.test:80");

        foreach ((string link, string text) in Tour)
        {
            await tab.FollowAsync(link);
            await tab.ShowsAsync(text);
            await tab.IsAccessibleAsync();
            await Expect(tab.Page.Locator("img[src], [role=alert]")).ToHaveCountAsync(0);
        }

        // Their subsystems are off, so only the search leads to them.
        foreach (string page in (string[])["Frameworks", "Data plane"])
        {
            await Expect(tab.Field("Pages")).Not.ToContainTextAsync(page);
            await tab.SearchAsync(page);
            await tab.Heading(page).First.WaitForAsync();
            await tab.IsAccessibleAsync();
        }
        await c.RemoveAsync("attached");
        await c.RemoveAsync("tour_idle");
        await c.RemoveAsync("site");
    }

    [Fact]
    public async Task An_unstable_service_needs_attention_while_its_task_runs_and_shows_its_last_output()
    {
        SkepCluster c = await console.GetAsync();
        await c.CreateAsync("shaky", $@"printf 'FATAL \033[2J{Markup}\n'; exec sleep 1000", "--restart-delay", "100ms");
        for (int crash = 0; crash < 3; crash++)
        {
            SwarmTask task = (await c.RunsAsync("shaky", 1))[0];
            await Wait.Until("the task has written", async () => (await c.OkAsync("task", "logs", task.Id)).Length > 0);
            Posix.Signal(task.Status.Container.Pid, Posix.Kill);
            await c.RunsAsync("shaky", 1, t => t.Id != task.Id);
        }
        await using ConsoleTab tab = await console.OpenAsync();

        await Expect(tab.Card("Needs attention")).ToContainTextAsync("Crashed 3 times");
        await tab.FollowAsync("shaky");
        await Expect(tab.Card("Why it is crashing")).ToContainTextAsync($@"FATAL \x1b[2J{Markup}");
        await tab.IsAccessibleAsync();
        await c.RemoveAsync("shaky");
    }

    [Fact]
    public async Task A_pasted_compose_file_is_corrected_planned_deployed_and_removed()
    {
        const string Secret = "s3cret-of-the-stack";
        const string Compose = $$"""
            services:
              db:
                image: absent:1
                secrets: [key]
                volumes: ["data:/data"]
              web:
                imag: absent:1
                depends_on: [db]
                deploy: {labels: {note: "{{Markup}}"} }
            secrets: {key: {environment: KEY} }
            volumes: {data: {} }
            """;
        SkepCluster c = await console.GetAsync();
        await using ConsoleTab tab = await console.OpenAsync();
        await tab.FollowAsync("Stacks", "Deploy a stack");
        ILocator text = tab.Field("Compose file as YAML");
        await tab.Field("Name").FillAsync("shop");
        await text.FillAsync(Compose);
        await tab.Field("Load a .env file").SetInputFilesAsync(
            new FilePayload { Name = ".env", MimeType = "text/plain", Buffer = Encoding.Unicode.GetBytes($"\uFEFFKEY={Secret}\r\n") });
        await Expect(tab.Field("Variables as KEY=VALUE")).ToHaveTextAsync($"KEY={Secret}");

        await tab.Button("Plan").ClickAsync();
        await tab.Button("Line 7").ClickAsync();
        await Expect(tab.Button("Deploy")).ToBeDisabledAsync();
        await tab.IsAccessibleAsync();
        await tab.Page.Keyboard.InsertTextAsync("    image: absent:1"); // replaces the selected line
        await tab.Button("Plan").ClickAsync();
        await Expect(tab.Card("Plan for shop")).ToContainTextAsync("shop_key");
        await Expect(tab.Card("Plan for shop")).ToContainTextAsync(Markup);
        await Expect(tab.Card("Volumes")).ToContainTextAsync("shop_data");
        await tab.IsAccessibleAsync();
        await tab.Field("Profiles").FillAsync("debug");
        await Expect(tab.Button("Deploy")).ToBeDisabledAsync(); // the plan is of other input
        await tab.Button("Plan").ClickAsync();
        await tab.Button("Deploy").ClickAsync();

        // No node has an engine, so the database never starts.
        await Expect(tab.Card("Deployment 1")).ToContainTextAsync("waits for shop_db");
        await tab.IsAccessibleAsync();
        await tab.FollowAsync("shop_db", "shop");

        // The editor opens with what was deployed, and a rollback returns to it.
        await tab.FollowAsync("Edit");
        await Expect(tab.Field("Variables as KEY=VALUE")).ToHaveTextAsync($"KEY={Secret}");
        await text.FillAsync(Compose.Replace("imag:", "image:").Replace("absent:1", "absent:2"));
        await tab.Button("Plan").ClickAsync();
        await Expect(tab.Card("Plan for shop")).ToContainTextAsync("absent:2");
        await tab.Button("Deploy").ClickAsync();
        await Expect(tab.Card("Deployment 2")).ToBeVisibleAsync();
        await c.CreateAsync("shop_later", "exec sleep 1000", "--replicas", "0", "--label", "com.docker.stack.namespace=shop");
        await tab.FollowAsync("History");
        await tab.Button("Roll back to 1").ClickAsync();
        await tab.Button("Prune: also remove the services that were added since").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("--prune");
        await Expect(tab.Dialog).ToContainTextAsync("data is not rolled back");
        await tab.IsAccessibleAsync();
        await tab.ConfirmAsync("Roll back");
        await Expect(tab.Card("History")).ToContainTextAsync("rollback to 1");

        await tab.Button("Remove").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("Volumes stay");
        await tab.ConfirmAsync("Remove");

        Assert.DoesNotContain("shop_", await c.OkAsync("service", "ls"));
        string audit = await c.OkAsync("audit", "--format", "json");
        Assert.Contains("Stacks/Deploy", audit);
        string stored = await tab.Page.EvaluateAsync<string>("JSON.stringify([location.href, {...localStorage}, {...sessionStorage}])");
        string kept = audit + stored + await c.LogsAsync();
        Assert.DoesNotContain(Secret, kept);
        Assert.DoesNotContain(Convert.ToBase64String(Encoding.UTF8.GetBytes(Secret)), kept);
    }

    [Fact]
    public async Task A_list_keeps_its_search_order_and_grouping_in_the_URL_and_removes_what_is_selected()
    {
        SkepCluster c = await console.GetAsync();
        foreach (string name in (string[])["sorted-a", "sorted-b"])
        {
            await c.CreateAsync(name, "exec sleep 1000", "--replicas", "0", "--label", "com.docker.stack.namespace=sorting");
        }
        await using ConsoleTab tab = await console.OpenAsync();
        await tab.FollowAsync("Services");
        await tab.Field("Search in All services").FillAsync("sorted");
        await tab.Field("Grouping").SelectOptionAsync("stack");
        await tab.Button("Name").ClickAsync();
        await tab.Button("Name").ClickAsync();

        await tab.Page.ReloadAsync();
        await Expect(tab.Card("All services").Locator("tbody :is(th, a)")).ToHaveTextAsync(["sorting", "sorted-b", "sorted-a"]);
        await tab.Field("Select sorted-a").CheckAsync();
        await tab.Field("Select sorted-b").CheckAsync();
        await tab.IsAccessibleAsync();
        await tab.Button("Remove 2").ClickAsync();
        await tab.ConfirmAsync("Remove");
        await tab.ShowsAsync("Nothing matches");
    }

    [Fact]
    public async Task A_file_goes_into_a_task_and_comes_back_the_same()
    {
        SkepCluster c = await console.GetAsync();
        await c.CreateAsync("store", "exec sleep 1000", "--tmpfs", "/mnt");
        byte[] content = RandomNumberGenerator.GetBytes(3_000_000); // more than either side may send ahead
        string name = $"grün {new string('n', 120)}.bin";
        await using ConsoleTab tab = await console.OpenAsync();
        await tab.FollowAsync("Services", "store", "Files");
        await tab.Button("mnt/").ClickAsync();
        await tab.ShowsAsync("There are no files");

        await tab.Field("Upload").SetInputFilesAsync(new FilePayload { Name = name, MimeType = "text/plain", Buffer = content });
        IDownload download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button($"Download {name}").ClickAsync());

        Assert.Equal(content, await File.ReadAllBytesAsync(await download.PathAsync()));
        await tab.IsAccessibleAsync();
    }

    [Fact]
    public async Task The_GUI_of_a_task_fills_the_page_and_takes_pasted_text()
    {
        Assert.SkipWhen(ConsoleTab.OnPath("Xvnc") is null, "there is no Xvnc (Debian: tigervnc-standalone-server)");
        SkepCluster c = await console.GetAsync();
        await c.CreateAsync("clock", "exec xclock -bg red -geometry 200x200+0+0", "--gui", "browser", "--env", "LANG=C.UTF-8");
        await using ConsoleTab tab = await console.OpenAsync();

        await tab.FollowAsync("Services", "clock", "GUI");

        const string Corner = "canvas => [...canvas.getContext('2d').getImageData(canvas.width - 8, canvas.height - 8, 1, 1).data]";
        ILocator screen = tab.Card("GUI").Locator("canvas");
        await Wait.Until("the clock's corner is red", async () => await screen.EvaluateAsync<int[]>(Corner) is [> 200, < 50, < 50, _]);

        Task<string> entered = c.OkAsync("exec", "clock", "zenity", "--entry", "--title", "question");
        await c.OkAsync("exec", "clock", "xdotool", "search", "--sync", "--onlyvisible", "--name", "question", "windowactivate", "--sync");
        await tab.Page.Context.GrantPermissionsAsync(["clipboard-write"]);
        await tab.Page.EvaluateAsync("navigator.clipboard.writeText('grün €')");
        await screen.FocusAsync();
        await tab.Page.Keyboard.PressAsync("Control+v");
        await Wait.Until("the dialog has the text", async () =>
        {
            await tab.Page.Keyboard.PressAsync("Shift+Home");
            return (await c.CtlAsync("exec", "clock", "xclip", "-o", "-t", "TARGETS")).Output.Contains("text/plain"); // GTK's selection
        });
        await tab.Page.Keyboard.PressAsync("Enter");
        Assert.Equal("grün €\n", await entered);
        await tab.IsAccessibleAsync();
    }

    [Fact]
    public async Task An_operator_of_a_label_is_offered_only_what_the_role_allows_until_the_session_ends()
    {
        SkepCluster c = await console.GetAsync();
        await c.CreateAsync("cart", "exec sleep 1000", "--replicas", "0", "--label", "team=shop");
        await c.CreateAsync("payroll", "exec sleep 1000", "--replicas", "0");
        await using ConsoleTab tab = await console.OpenAsync();
        await AddOperatorAsync(tab, "bob", "team=shop");
        await tab.Button("Log out").ClickAsync();
        await tab.LogInAsync("bob", "a wrong password");
        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("wrong");
        await tab.IsAccessibleAsync();

        await tab.LogInAsync("bob");

        await Expect(tab.Field("Pages").Locator("a")).ToHaveTextAsync(
        [
            "Cluster", "Alerts", "Stacks", "Catalog", "Services", "Images", "Pipelines", "Secrets", "Configs", "Networks", "Routes",
            "Tokens",
        ]);
        await Expect(tab.Card("Your services").Locator("a")).ToHaveTextAsync(["cart"]);
        await tab.FollowAsync("cart");
        await Expect(tab.Field("Service").Locator("a")).ToHaveTextAsync(["Overview", "Logs", "Revisions", "Spec"]);
        await tab.Button("Scale").ClickAsync();
        await tab.Field("Replicas").FillAsync("2");
        await tab.ShowsAsync("2 of 2 would fit");
        await tab.ConfirmAsync("Scale");
        await c.RunsAsync("cart", 2);
        await tab.FollowAsync("Services", "New service");
        await Expect(tab.Field("Labels")).ToHaveValueAsync("team=shop");
        await c.OkAsync("user", "remove", "bob");
        await tab.ShowsAsync("Your session has ended");
    }

    private static async Task CreateAsync(ConsoleTab tab, string page, string noun, string field, string value)
    {
        await tab.FollowAsync(page);
        await tab.Button($"New {noun}").ClickAsync();
        await tab.Field("Name").FillAsync($"new-{noun}");
        await tab.Field(field).FillAsync(value);
        await tab.ConfirmAsync("Create");
    }

    private static async Task AddOperatorAsync(ConsoleTab tab, string name, string label)
    {
        await tab.FollowAsync("Users");
        await tab.Button("New user").ClickAsync();
        await tab.Field("Name").FillAsync(name);
        await tab.ChoosePasswordAsync();
        await tab.ConfirmAsync("Create");
        await tab.Button("Add role").ClickAsync();
        await tab.Field("Role").SelectOptionAsync("operator");
        await tab.Field("Label").FillAsync(label);
        await tab.IsAccessibleAsync();
        await tab.ConfirmAsync("Save");
    }
}
