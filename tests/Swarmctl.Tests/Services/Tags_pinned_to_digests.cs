using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Microsoft.AspNetCore.Http;
using Skep.Api;
using Skep.Specs;
using Swarmctl.Services;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Services;

/// <summary><c>create</c> and <c>update --image</c> look up the digest of a tag.</summary>
public sealed class Tags_pinned_to_digests : IAsyncLifetime
{
    private const string Index = "application/vnd.oci.image.index.v1+json";
    private static readonly string First = "sha256:" + new string('1', 64), Second = "sha256:" + new string('2', 64);

    private readonly FakeManager _manager = new();
    private readonly FakeRegistry _registry = new();
    private readonly string _config = Directory.CreateTempSubdirectory("swarmctl-docker-").FullName;

    private string App => _registry.Domain + "/team/app";

    private string Stored => _manager.Control.Services.Single().Spec.Task.Container.Image;

    public async ValueTask InitializeAsync()
    {
        await _manager.StartAsync();
        await _registry.StartAsync();
        _manager.Variables.Remove(ImagePin.NoResolveVariable);
        _manager.Variables["DOCKER_CONFIG"] = _config;
        Serve(First);
    }

    public async ValueTask DisposeAsync()
    {
        await _manager.DisposeAsync();
        await _registry.DisposeAsync();
        Directory.Delete(_config, recursive: true);
    }

    [Theory]
    [InlineData(":1", "1")]
    [InlineData("", "latest")]
    public async Task A_new_service_has_the_digest_and_tables_show_the_tag_alone(string given, string tag)
    {
        (await CreateAsync(App + given)).Succeeds();

        Assert.Equal($"{App}:{tag}@{First}", Stored);
        Assert.Equal([$"HEAD /v2/team/app/manifests/{tag}"], _registry.Requests);
        Assert.Contains($" {App}:{tag} ", (await _manager.RunAsync("service", "ls")).Output, StringComparison.Ordinal);
        Assert.Contains(Stored, (await _manager.RunAsync("service", "inspect", "app")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_table_shows_the_digest_of_an_image_without_a_tag() =>
        Assert.Equal($"{App}@{First}", ImageReference.ForTable($"{App}@{First}"));

    [Fact]
    public async Task The_digest_is_that_of_the_index_of_all_platforms()
    {
        _registry.Respond = (request, response) =>
            Digest(response, request.Headers.Accept.ToString().Contains(Index, StringComparison.Ordinal) ? Second : First);

        (await CreateAsync(App + ":1")).Succeeds();

        Assert.Equal($"{App}:1@{Second}", Stored);
    }

    [Fact]
    public async Task Without_the_digest_header_it_is_the_hash_of_the_manifest()
    {
        _registry.Respond = static (_, response) =>
        {
            response.ContentType = Index;
            return response.WriteAsync("{}");
        };

        (await CreateAsync(App + ":1")).Succeeds();

        Assert.Equal($"{App}:1@sha256:{Convert.ToHexStringLower(SHA256.HashData("{}"u8))}", Stored);
    }

    [Fact]
    public async Task The_same_tag_is_an_update_only_if_it_has_a_new_build()
    {
        (await CreateAsync(App + ":1")).Succeeds();
        (await UpdateAsync("--image", App + ":1")).Fails("no changes detected");

        Serve(Second);
        (await UpdateAsync("--replicas", "2")).Succeeds();
        Assert.Equal($"{App}:1@{First}", Stored);

        _registry.Requests.Clear();
        _manager.Control.AnswerStale(2);
        (await UpdateAsync("--image", App + ":1")).Succeeds();
        Assert.Equal($"{App}:1@{Second}", Stored);
        Assert.Single(_registry.Requests);
    }

    [Fact]
    public async Task Other_updates_leave_an_unpinned_service_unpinned()
    {
        (await CreateAsync(App + ":1", "--no-resolve-image")).Succeeds();
        (await UpdateAsync("--env-add", "A=1")).Succeeds();

        Assert.Equal(App + ":1", Stored);
        Assert.Empty(_registry.Requests);
    }

    [Fact]
    public async Task A_digest_from_the_user_is_not_looked_up()
    {
        (await CreateAsync($"{App}:1@{Second}")).Succeeds();

        Assert.Equal($"{App}:1@{Second}", Stored);
        Assert.Empty(_registry.Requests);
    }

    [Fact]
    public async Task The_environment_turns_the_lookup_off_unless_the_flag_turns_it_on()
    {
        _manager.Variables[ImagePin.NoResolveVariable] = "1";
        (await CreateAsync(App + ":1")).Succeeds();
        Assert.Empty(_registry.Requests);

        (await UpdateAsync("--image", App + ":1", "--no-resolve-image=false")).Succeeds();
        Assert.Equal($"{App}:1@{First}", Stored);
    }

    [Theory]
    [InlineData(404, "", "does not have it")]
    [InlineData(401, "", "requires a login (docker login 127.0.0.1:")]
    [InlineData(503, "", "responded with status 503")]
    [InlineData(200, "md5:1", "returned the invalid digest \"md5:1\"")]
    [InlineData(200, "", "is not an image manifest")]
    public async Task An_image_that_the_registry_does_not_resolve_keeps_its_tag_with_a_warning(int status, string digest, string reason)
    {
        _registry.Respond = (_, response) =>
        {
            response.StatusCode = status;
            return digest.Length > 0 ? Digest(response, digest) : Task.CompletedTask;
        };

        AssertUnpinned(await CreateAsync(App + ":1"), reason);
    }

    [Fact]
    public async Task A_registry_that_does_not_respond_is_given_up_after_five_seconds()
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _registry.Respond = (request, _) =>
        {
            asked.SetResult();
            return Task.Delay(Timeout.Infinite, request.HttpContext.RequestAborted);
        };

        Task<CommandResult> creating = CreateAsync(App + ":1");
        await Task.WhenAny(asked.Task, creating);
        _manager.Clock.Advance(TimeSpan.FromSeconds(5));

        AssertUnpinned(await creating, "did not respond within 5 s");
    }

    [Fact]
    public async Task A_failed_lookup_of_the_same_tag_replaces_no_task()
    {
        (await CreateAsync(App + ":1")).Succeeds();
        _registry.Respond = static (_, response) => Task.FromResult(response.StatusCode = 503);

        CommandResult result = await UpdateAsync("--image", App + ":1");

        Assert.Contains("The service keeps its current digest", result.Errors, StringComparison.Ordinal);
        Assert.EndsWith("Error: no changes detected\n", result.Errors, StringComparison.Ordinal);
        Assert.Equal($"{App}:1@{First}", Stored);
    }

    [Theory]
    [InlineData("{}", "GET  ")]
    [InlineData("""{"auth":"YW5uOnNlY3JldA=="}""", "GET Basic YW5uOnNlY3JldA== ")]
    [InlineData("""{"identitytoken":"long+lived"}""", "POST  long+lived")]
    public async Task A_token_is_requested_with_the_users_login_if_there_is_one(string login, string expected)
    {
        await WriteConfigAsync($"{{\"auths\":{{\"{_registry.Domain}\":{login}}}}}");
        var tokenRequests = new List<string>();
        _registry.Respond = async (request, response) =>
        {
            if (request.Path == "/token")
            {
                IFormCollection? form = request.HasFormContentType ? await request.ReadFormAsync() : null;
                string? Given(string name) => form is null ? request.Query[name] : form[name];
                tokenRequests.Add(
                    $"{request.Method} {request.Headers.Authorization} {Given("refresh_token")}|{Given("service")}|{Given("scope")}");
                await response.WriteAsync(form is null ? """{"token":"abc"}""" : """{"access_token":"abc"}""");
                return;
            }
            await (request.Headers.Authorization == "Bearer abc"
                ? Digest(response, First)
                : Challenge(response, $"Bearer realm=\"http://{_registry.Domain}/token\",service=\"the registry\""));
        };

        (await CreateAsync(App + ":1")).Succeeds();

        Assert.Equal($"{App}:1@{First}", Stored);
        Assert.Equal([expected + "|the registry|repository:team/app:pull"], tokenRequests);
        Assert.Null(_manager.Control.Services.Single().Spec.Task.Container.PullOptions);
    }

    [Fact]
    public async Task A_wrong_password_is_sent_once()
    {
        await WriteConfigAsync($"{{\"auths\":{{\"{_registry.Domain}\":{{\"auth\":\"YW5uOnNlY3JldA==\"}}}}}}");
        _registry.Respond = static (_, response) => Challenge(response, "Basic realm=\"private\"");

        AssertUnpinned(await CreateAsync(App + ":1"), "denies access with your login");
        Assert.Equal(2, _registry.Requests.Count);
    }

    [Fact]
    public async Task A_public_image_is_pinned_although_the_logins_cannot_be_read()
    {
        await WriteConfigAsync("""{"credsStore":"missing"}""");

        (await CreateAsync(App + ":1")).Succeeds();

        Assert.Equal($"{App}:1@{First}", Stored);
    }

    private static Task Digest(HttpResponse response, string digest)
    {
        response.Headers["Docker-Content-Digest"] = digest;
        return Task.CompletedTask;
    }

    private static Task Challenge(HttpResponse response, string challenge)
    {
        response.StatusCode = 401;
        response.Headers.WWWAuthenticate = challenge;
        return Task.CompletedTask;
    }

    private void Serve(string digest) => _registry.Respond = (_, response) => Digest(response, digest);

    private void AssertUnpinned(CommandResult result, string reason)
    {
        Assert.Equal((0, App + ":1"), (result.ExitCode, Stored));
        Assert.StartsWith($"Warning: cannot resolve {App}:1 to a digest: ", result.Errors, StringComparison.Ordinal);
        Assert.Contains(reason, result.Errors, StringComparison.Ordinal);
    }

    private Task WriteConfigAsync(string json) =>
        File.WriteAllTextAsync(Path.Combine(_config, "config.json"), json, TestContext.Current.CancellationToken);

    private async Task<CommandResult> CreateAsync(string image, params string[] flags)
    {
        CommandResult result = await _manager.RunAsync(["service", "create", "--name", "app", "--image", image, .. flags]);
        ServiceSpec spec = Assert.IsType<CreateServiceRequest>(Assert.Single(_manager.Control.Changes)).Spec;
        _manager.Control.Services.Add(new() { Id = Ids.New(), Meta = new() { Version = new() { Index = 1 } }, Spec = spec });
        return result;
    }

    private Task<CommandResult> UpdateAsync(params string[] flags) => _manager.RunAsync(["service", "update", "app", .. flags]);
}
