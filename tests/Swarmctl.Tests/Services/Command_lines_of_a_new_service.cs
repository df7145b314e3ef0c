using Docker.Swarmkit.V1;
using Skep.Specs.Editing;
using Skep.Specs.Notations;
using Skep.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Services;

public sealed class Command_lines_of_a_new_service : IAsyncLifetime
{
    private readonly FakeManager _manager = new();

    public async ValueTask InitializeAsync()
    {
        await _manager.StartAsync();
        _manager.Control.Secrets.Add(new Secret { Id = "s1", Spec = new() { Annotations = new() { Name = "key" } } });
        _manager.Control.Configs.Add(new Config { Id = "c1", Spec = new() { Annotations = new() { Name = "page" } } });
        _manager.Control.Networks.Add(new Network { Id = "n1", Spec = new() { Annotations = new() { Name = "back" } } });
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Theory]
    [InlineData("nginx", "--image nginx")]
    [InlineData("-t -- nginx", "--tty --image nginx")]
    [InlineData("nginx sh -c 'a,b' '' --replicas 2 -h", """--image nginx --args 'sh,-c,"a,b","",--replicas,2,-h'""")]
    [InlineData("--entrypoint 'sh -c' alpine true", "--image alpine --command sh,-c --args true")]
    [InlineData("--runtime process sleep 5", "--runtime process --command sleep,5")]
    [InlineData("--read-only false --detach true --image nginx", "--image nginx")]
    public async Task The_image_and_the_command_may_be_positional_as_in_Docker(string line, string withFlags) =>
        Assert.Equal(await CreateAsync(withFlags), await CreateAsync(line));

    [Theory]
    [InlineData("--image a b", "image", "--image")]
    [InlineData("--args x a b", "command", "--args")]
    [InlineData("--runtime process --command x y", "command", "--command")]
    public async Task A_flag_and_a_positional_argument_for_the_same_setting_conflict(string line, string setting, string flag) =>
        (await RunAsync(line)).Fails(
            $"the {setting} is specified twice, by {flag} and by a positional argument; remove one of them, or quote a flag value that "
            + "contains spaces");

    [Theory]
    [InlineData("nginx")]
    [InlineData("-tp8080:80 -e=A=1 -eB=2 -e UNSET --replicas 1 --replicas=2 --init false --detach alpine -- sh -c 'echo $A' --help")]
    [InlineData("--mode replicated-job --replicas 4 --max-concurrent 2 --restart-condition on-failure --args -c --image a")]
    [InlineData("--runtime process --secret key:token --config source=page,mode=0400 --gui browser --ulimit nofile=1:2 sleep 1")]
    [InlineData("--network name=back,alias=db --ports web:80:8080 --host db:10.0.0.5 --dns 1.1.1.1 --credential-spec config://page a")]
    [InlineData("--mount 'src=data,\"dst=/a,b\",ro' --bind /a:/b --tmpfs /run:size=1m,exec --cap-add net_admin --limit-memory 1.5g a")]
    [InlineData("--health-cmd 'test -e /a' --update-failure-action rollback --constraint 'node.role == worker' --log-driver local a")]
    public async Task The_console_makes_the_same_spec_as_swarmctl(string line)
    {
        ServiceSpec expected = await CreateAsync(line);

        Assert.Equal(expected, Translate($"swarmctl service create --name web {line}").Spec);
        Assert.Equal(expected, Translate($"sudo docker service create --name web {line}").Spec);
    }

    [Theory]
    [InlineData("--replicas many a")]
    [InlineData("--tty=maybe a")]
    [InlineData("-p http:80 a")]
    [InlineData("-e PASSWORD=a,b a")]
    [InlineData("--secret lost a")]
    [InlineData("--network lost a")]
    [InlineData("--zzzzzz a")]
    [InlineData("--image a --user")]
    [InlineData("--image a b")]
    public async Task The_console_reports_the_same_error_as_swarmctl(string line) =>
        Assert.Equal((await RunAsync(line)).Errors.Split('\n')[0], $"Error: {Translate($"swarmctl service create {line}").Error}");

    private static TranslateResponse Translate(string line) => SpecTranslator.Translate(new()
    {
        CommandLine = line,
        Secrets = { new ObjectName { Id = "s1", Name = "key" } },
        Configs = { new ObjectName { Id = "c1", Name = "page" } },
        Networks = { new ObjectName { Id = "n1", Name = "back" } },
    });

    [Fact]
    public async Task A_dry_run_flag_after_the_image_belongs_to_the_command_and_gets_a_warning() =>
        Assert.Contains("it is passed to the task", (await RunAsync("certbot renew --dry-run")).Errors, StringComparison.Ordinal);

    private Task<CommandResult> RunAsync(string line) =>
        _manager.RunAsync(["service", "create", "--name", "web", .. ShellWords.SplitCommandLine(line)]);

    private async Task<ServiceSpec> CreateAsync(string line)
    {
        _manager.Control.Services.Clear();
        Assert.Equal(0, (await RunAsync(line)).ExitCode);
        return Assert.IsType<CreateServiceRequest>(_manager.Control.Changes[^1]).Spec;
    }
}
