using System.Diagnostics;
using System.Text.Json;
using Skep.Compose.Files;
using Swarmctl.Stacks;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Stacks;

public sealed class Compose_files_of_a_command : StackTest
{
    [Fact]
    public async Task Are_merged_and_printed_without_a_cluster()
    {
        await using var absent = new FakeManager();
        absent.Variables["TAG"] = "2";
        await File.WriteAllTextAsync(Path.Combine(absent.WorkingDirectory, "a.yaml"), "services:\n  web:\n    image: nginx:$TAG\n");
        await File.WriteAllTextAsync(Path.Combine(absent.WorkingDirectory, "b.yaml"), "services:\n  web:\n    user: ann$UNSET\n");

        CommandResult result = await absent.RunAsync("stack", "config", "-c", "a.yaml", "-c", "b.yaml", "--format", "json");

        JsonElement model = JsonElement.Parse(result.Output), web = model.GetProperty("services").GetProperty("web");
        Assert.Equal((0, "shop"), (result.ExitCode, model.GetProperty("name").GetString()));
        Assert.Equal(("nginx:2", "ann"), (web.GetProperty("image").GetString(), web.GetProperty("user").GetString()));
        Assert.Matches(@"^Warning: b\.yaml:3: .*UNSET.*\n$", result.Errors);
    }

    [Fact]
    public async Task Print_as_YAML_that_reads_back_from_stdin()
    {
        string yaml = (await RunAsync("config")).Succeeds().Output;

        Assert.Equal(yaml, (await Manager.RunAsync(yaml, ["stack", "config", "-c", "-"])).Succeeds().Output);
    }

    [Theory]
    [InlineData("getting-started.md", "<<'END'\n", "END\n", 2)]
    [InlineData("stacks.md", "```yaml\n", "```", 3)]
    public async Task In_the_guides_are_accepted_without_a_warning(string guide, string start, string end, int services)
    {
        string page = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, guide));
        Write("compose.yaml", page.Split(start)[1].Split(end)[0]);
        Write("db-password.txt", "secret");
        Manager.Variables["TAG"] = "1";

        (await RunAsync("plan")).Succeeds();

        Assert.Equal(services, Assert.Single(Stacks.Plans).Stack.Services.Count);
    }

    [Fact]
    public async Task Take_variables_and_profiles_from_flags()
    {
        Write(".env", "TAG=default");
        Write("production.env", "TAG=production");
        Write("compose.yaml", "services:\n  web:\n    image: nginx:$TAG\n  debug:\n    image: busybox\n    profiles: [tools]\n");

        (await RunAsync("plan")).Succeeds();
        (await RunAsync("plan --env-file production.env --profile tools other")).Succeeds();

        Assert.Equal(
            ["shop: nginx:default", "other: busybox:latest nginx:production"],
            Stacks.Plans.Select(static p =>
                $"{p.Stack.Name}: {string.Join(' ', p.Stack.Services.Select(static s => s.Spec.Task.Container.Image).Order())}"));
    }

    [Theory]
    [InlineData("config")]
    [InlineData("plan")]
    [InlineData("deploy")]
    public async Task That_are_invalid_give_their_line_and_reach_no_manager(string command)
    {
        CommandResult result = await Manager.RunAsync("services:\n  web:\n    imgae: nginx\n", ["stack", command, "-c", "-"]);

        Assert.Equal((255, ""), (result.ExitCode, result.Output));
        Assert.Matches("(?m)^Error: <stdin>:3: .*imgae", result.Errors);
        Assert.Empty(Stacks.Plans.Concat(Stacks.Deploys));
    }

    [Fact]
    public async Task That_are_missing_leave_a_command_without_a_name()
    {
        File.Delete(Path.Combine(Manager.WorkingDirectory, "compose.yaml"));

        CommandResult result = await RunAsync("rm");

        Assert.Equal(255, result.ExitCode);
        Assert.EndsWith("give it as an argument (swarmctl stack ls lists them)\n", result.Errors, StringComparison.Ordinal);
        Assert.Empty(Stacks.Removals);
    }

    [Theory]
    [InlineData("rm ", "the stack's name is empty")]
    [InlineData("deploy ", "the stack's name is empty")]
    [InlineData("rm -c ", "--compose-file is empty: expected a path, or - for stdin")]
    [InlineData("deploy a b", "expected: swarmctl stack deploy [STACK]")]
    public async Task Do_not_replace_an_argument_that_is_wrong(string command, string error) => (await RunAsync(command)).Fails(error);

    [Fact]
    public async Task Never_block_on_a_FIFO()
    {
        string fifo = Path.Combine(Manager.WorkingDirectory, "fifo");
        using var mkfifo = Process.Start("mkfifo", fifo);
        await mkfifo.WaitForExitAsync();

        Assert.Equal(FileKind.Other, new DiskFiles().Stat(fifo).Kind);
        Assert.Contains(
            "not a regular file", Assert.Throws<IOException>(() => new DiskFiles().Read(fifo, 10)).Message, StringComparison.Ordinal);
        Assert.Equal(255, (await RunAsync("config -c fifo")).ExitCode);
    }

    [Fact]
    public void Are_read_through_links_and_up_to_a_limit()
    {
        var files = new DiskFiles();
        string directory = Manager.WorkingDirectory, file = Path.Combine(directory, "file"), link = Path.Combine(directory, "link");
        Write("file", "0123456789");
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        File.CreateSymbolicLink(link, "file");

        Assert.Equal(new(FileKind.File, 10, 0b101_000_000), files.Stat(link));
        Assert.Equal("0123456789"u8, files.Read(link, 10));
        Assert.Equal("it is larger than 9 bytes", Assert.Throws<IOException>(() => files.Read(link, 9)).Message);
        Assert.Equal(FileKind.Directory, files.Stat(directory).Kind);
        Assert.Equal(FileKind.Missing, files.Stat(file + "/below").Kind);
        Assert.Equal(["compose.yaml", "file", "link"], files.List(directory).Order());
    }
}
