using Docker.Swarmkit.V1;
using Skep.Registries;
using Swarmctl.Services;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Stacks;

public sealed class Images_of_a_stack : StackTest
{
    private static readonly string Old = "@sha256:" + new string('1', 64), New = "@sha256:" + new string('2', 64);

    private readonly FakeRegistry _registry = new();

    private string App => _registry.Domain + "/app";

    private IEnumerable<ContainerSpec> Sent =>
        Stacks.Deploys[^1].Stack.Services.OrderBy(static s => s.Spec.Annotations.Name).Select(static s => s.Spec.Task.Container);

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        await _registry.StartAsync();
        Manager.Variables.Remove(ImagePin.NoResolveVariable);
        Manager.Variables["DOCKER_CONFIG"] = Manager.WorkingDirectory;
        _registry.Respond = static (_, response) =>
        {
            response.Headers["Docker-Content-Digest"] = New[1..];
            return Task.CompletedTask;
        };
    }

    public override async ValueTask DisposeAsync()
    {
        await _registry.DisposeAsync();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Are_each_resolved_once()
    {
        WriteImages(App, App + ":latest", App + ":1", App + ":1" + Old);

        (await RunAsync("deploy")).Succeeds();

        Assert.Equal([$"{App}:latest{New}", $"{App}:latest{New}", $"{App}:1{New}", $"{App}:1{Old}"], Sent.Select(static c => c.Image));
        Assert.Equal(["HEAD /v2/app/manifests/1", "HEAD /v2/app/manifests/latest"], _registry.Requests.Order());
    }

    [Theory]
    [InlineData("always", true, true)]
    [InlineData("changed", false, true)]
    [InlineData("never", false, false)]
    public async Task Are_resolved_as_the_flag_says(string mode, bool resolvesSameTag, bool resolvesNewTag)
    {
        AddService("shop", "s0", $"{App}:1{Old}");
        AddService("shop", "s1", $"{App}:1{Old}");
        WriteImages(App + ":1", App + ":2");

        (await RunAsync("deploy --resolve-image " + mode)).Succeeds();

        Assert.Equal(
            [$"{App}:1{(resolvesSameTag ? New : Old)}", $"{App}:2{(resolvesNewTag ? New : "")}"], Sent.Select(static c => c.Image));
    }

    [Fact]
    public async Task Keep_their_digest_while_the_registry_fails()
    {
        AddService("shop", "s0", $"{App}:1{Old}");
        WriteImages(App + ":1", App + ":2");
        _registry.Respond = static (_, response) => Task.FromResult(response.StatusCode = 503);

        CommandResult result = await RunAsync("deploy");

        Assert.Equal([$"{App}:1{Old}", $"{App}:2"], Sent.Select(static c => c.Image));
        Assert.Matches("^Warning: .*keeps its current digest.*\nWarning: .*Each node resolves the tag itself.*\n$", result.Errors);
        Assert.Equal(0, result.ExitCode);
    }

    [Fact]
    public async Task Cost_one_round_of_requests_at_a_registry_that_hangs()
    {
        WriteImages([.. Enumerable.Range(0, 30).Select(n => $"{App}:{n}")]);
        int requests = 0;
        _registry.Respond = (request, _) =>
        {
            if (Interlocked.Increment(ref requests) == 8)
            {
                Manager.Clock.Advance(ImagePin.Timeout);
            }
            return new TaskCompletionSource().Task.WaitAsync(request.HttpContext.RequestAborted);
        };

        CommandResult result = await RunAsync("deploy");

        Assert.Equal((0, 8), (result.ExitCode, requests));
        Assert.Equal(30, result.Errors.Split('\n').Count(static line => line.Contains("did not respond", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Get_the_login_of_their_registry_only_on_request()
    {
        Write("config.json", $$"""{"auths": {"{{_registry.Domain}}": {"username": "ann", "password": "secret"} } }""");
        WriteImages(App, "other.example/app");

        (await RunAsync("deploy --resolve-image never")).Succeeds();
        Assert.All(Sent, static c => Assert.Null(c.PullOptions));

        CommandResult result = await RunAsync("deploy --resolve-image never --with-registry-auth");
        string login = new RegistryLogin(_registry.Domain, "ann", "secret", "").ToEngineHeader();
        Assert.Equal([login, null], Sent.Select(static c => c.PullOptions?.RegistryAuth));
        Assert.Contains("has no credentials for other.example", result.Errors, StringComparison.Ordinal);
    }

    private void WriteImages(params string[] images) =>
        Write("compose.yaml", "services:\n" + string.Concat(images.Select(static (image, n) => $"  s{n}:\n    image: {image}\n")));
}
