using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.Playwright;
using Skep.Specs;
using Skep.V1;
using static Microsoft.Playwright.Assertions;

namespace Skep.Acceptance.Browser;

public sealed class The_editor_of_services(ConsoleCluster console) : IClassFixture<ConsoleCluster>
{
    private static readonly JsonParser Json = new(
        JsonParser.Settings.Default.WithTypeRegistry(TypeRegistry.FromMessages(ProcessSpec.Descriptor)));

    // Together they use each field of the form.
    private static readonly (string Name, string Create, string Update)[] Services =
    [
        ("box",
         """
         --image nginx:alpine --command sh --args '-c,"echo $HOME, it'\''s `id`","",--help' --replicas 0 --reserve-cpu 0.1
         --reserve-memory 1.5g --limit-cpu 2 --limit-memory 4g -e '"LIST=a,b"' -e $'ESCAPE=\e[2J\nx' -l 'note=<b> & "c"'
         --container-label a=b -p 18080:80 -p target=53,protocol=udp,mode=host --network back --hostname h
         --mount 'src=data,"dst=/a,b",ro' --secret key:token --config page --constraint 'node.role == worker'
         --placement-pref spread=node.labels.zone --replicas-max-per-node 2 --health-cmd 'test -e /a || exit 1' --health-interval 1m30s
         --restart-condition none --restart-delay 500ms --restart-max-attempts 3 --stop-grace-period 1s --update-parallelism 0
         --update-delay 2s --update-order start-first --update-on-failure rollback -u 7:7 -w /srv --read-only
         """,
         """
         --args '' --env-rm ESCAPE --env-add LIST=c --label-rm note --publish-rm 18080:80 --mount-rm '"/a,b"' --secret-rm key
         --secret-add key --constraint-rm 'node.role == worker' --endpoint-mode dnsrr --limit-cpu '' --restart-delay '' --read-only=false
         """),
        ("program", "--runtime process --command sleep --args 1 --secret key --config page --gui browser --replicas 0", "--secret-rm key"),
        ("job", "--image alpine --mode replicated-job --replicas 4 --max-concurrent 2", "--replicas 6"),
    ];

    [Fact]
    public async Task Writes_lines_from_which_swarmctl_makes_the_spec_of_the_file()
    {
        SkepCluster c = await console.GetAsync();
        await using ConsoleTab tab = await console.OpenAsync();
        await RunAsync(c, "echo a | swarmctl secret create key; echo b | swarmctl config create page; swarmctl network create --name back");
        foreach ((string name, string create, string update) in Services)
        {
            await tab.FollowAsync("Services", "New service");
            await CompareAsync(tab, c, name, $"swarmctl service create --name {name} {create}");
            await tab.FollowAsync("Services", name, "Edit");
            await CompareAsync(tab, c, name, $"swarmctl service update {name} {update}");
        }
    }

    [Fact]
    public async Task Loads_a_file_from_Windows_and_keeps_the_fields_that_the_form_lacks()
    {
        const string Spec = """
            {
              "annotations": {"name": "rare"},
              "task": {"container": {"image": "a", "tty": true}, "placement": {"platforms": [{"os": "linux"}]}},
              "replicated": {}
            }
            """;
        SkepCluster c = await console.GetAsync();
        await using ConsoleTab tab = await console.OpenAsync();
        await tab.FollowAsync("New service");

        byte[] saved = Encoding.Unicode.GetBytes($"\uFEFF{Spec}\r\n");
        await tab.Field("Load").SetInputFilesAsync(new FilePayload { Name = "rare.json", MimeType = "text/plain", Buffer = saved });
        await tab.ShowsAsync("The command line omits task.placement.platforms.0.os");
        await tab.Field("Memory limit").FillAsync("much");
        await tab.Field("Image").FillAsync("b");
        await tab.ShowsAsync("expected a size such as 512m");
        await Expect(tab.Button("Deploy")).ToBeDisabledAsync();
        await tab.Field("Memory limit").FillAsync("1g");
        await tab.Button("Deploy").ClickAsync();

        await tab.Heading("rare").WaitForAsync();
        TaskSpec task = (await c.ServiceAsync("rare")).Spec.Task;
        Assert.Equal(new ContainerSpec { Image = "b", Tty = true }, task.Container);
        Assert.Equal("linux", Assert.Single(task.Placement.Platforms).Os);
    }

    [Fact]
    public async Task Does_not_overwrite_what_someone_else_has_changed()
    {
        SkepCluster c = await console.GetAsync();
        await c.OkAsync("service", "create", "--name", "shared", "--image", "first", "--replicas", "0");
        await using ConsoleTab tab = await console.OpenAsync();
        await tab.FollowAsync("Services", "shared", "Edit");
        await tab.Field("Image").FillAsync("mine");

        await c.OkAsync("service", "update", "shared", "--image", "theirs");
        await tab.Button("Deploy").ClickAsync();

        await tab.ShowsAsync("Someone changed task.container.image");
        Assert.Equal("theirs", (await c.ServiceAsync("shared")).Spec.Task.Container.Image);
    }

    [Fact]
    public async Task Shows_all_errors_and_the_changes_of_a_pasted_Docker_line_before_it_is_deployed()
    {
        SkepCluster c = await console.GetAsync();
        await c.OkAsync("service", "create", "--name", "planned", "--replicas", "0", "first");
        await using ConsoleTab tab = await console.OpenAsync();
        await tab.FollowAsync("Services", "planned", "Edit");
        ILocator plan = tab.Page.GetByRole(AriaRole.Region, new() { Name = "Plan", Exact = true });

        await tab.Field("swarmctl line").FillAsync("docker service update --image UPPER --mount-add type=tmpfs,target=here planned");
        await Expect(plan.Locator("p .bad")).ToHaveCountAsync(2);
        await tab.Field("swarmctl line").FillAsync("docker service update --image second planned");

        await Expect(plan).ToContainTextAsync("task.container.image: first → second");
        await Expect(plan).ToContainTextAsync("would fit");
        Assert.Equal("first", (await c.ServiceAsync("planned")).Spec.Task.Container.Image);
    }

    // The typed line makes the file, and the file makes the line that runs.
    private static async Task CompareAsync(ConsoleTab tab, SkepCluster c, string name, string typed)
    {
        await Expect(tab.Page.Locator("datalist option[value=key]")).ToBeAttachedAsync();
        string before = await tab.Field("Spec as JSON").InputValueAsync();
        await tab.Field("swarmctl line").FillAsync(typed);
        await Expect(tab.Field("Spec as JSON")).Not.ToHaveValueAsync(before);
        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToHaveCountAsync(0);
        string file = await tab.Field("Spec as JSON").InputValueAsync();
        await tab.Field("Spec as JSON").FillAsync(file + " ");
        await Expect(tab.Field("swarmctl line")).Not.ToHaveValueAsync(typed);

        await RunAsync(c, await tab.Field("swarmctl line").InputValueAsync());

        ServiceSpec made = (await c.ServiceAsync(name)).Spec;
        ServiceSpec expected = ServiceDefaults.WithLabels(Json.Parse<ServiceSpec>(file), null);
        Assert.True(expected.Equals(made), $"the file is {file}, and swarmctl made {made}");
    }

    private static async Task RunAsync(SkepCluster c, string line)
    {
        var environment = new Dictionary<string, string> { ["SWARM_SOCKET"] = c.Socket };
        Said said = await Shell.RunAsync("bash", ["-ec", $"PATH=$0:$PATH; {line}", Programs.Directory], environment: environment);
        Assert.True(said.Exit == 0, $"{line}\n{said.Errors}");
    }
}
