using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Skep.Compose.Translation;
using Skep.Manager.Control;
using Skep.Manager.Tests.Support;
using Skep.V1;

namespace Skep.Manager.Tests.Control;

public sealed class A_pasted_compose_file : IDisposable
{
    private const string Private = "private-to-the-manager";
    private const string Variable = "SKEP_TEST_OF_PASTED_FILES";
    private const string Web = "services:\n  web:\n    image: nginx\n";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-pasted-");
    private readonly ComposeFilesService _service = new();
    private readonly Call _call = Call.From("manager");

    public void Dispose()
    {
        Environment.SetEnvironmentVariable(Variable, null);
        _directory.Delete(recursive: true);
        _call.Dispose();
    }

    [Fact]
    public async Task Becomes_a_stack_with_the_variables_and_profiles_of_the_request()
    {
        const string Text = """
            services:
              web: {image: "nginx:${TAG}", environment: [MODE], secrets: [key], profiles: [front]}
            secrets:
              key: {environment: KEY}
            """;

        TranslateComposeResponse response = await _service.Translate(
            new() { Name = "shop", Text = Text, Variables = "TAG=1\nMODE=test\nKEY=abc", Profiles = { "front" } }, _call);

        Docker.Swarmkit.V1.ContainerSpec container = Assert.Single(response.Stack.Services).Spec.Task.Container;
        Assert.Equal(("nginx:1", "MODE=test"), (container.Image, Assert.Single(container.Env)));
        Assert.Equal("abc", Assert.Single(response.Stack.Secrets).Data.ToStringUtf8());
    }

    // The console tells the two texts apart by the name .env.
    [Theory]
    [InlineData(Web + "    imag: a\n", "", false, 4)]
    [InlineData(Web, "A=1\nB='open", true, 2)]
    public async Task Has_errors_with_the_line_of_the_file_or_the_variables(string text, string variables, bool isInVariables, uint line)
    {
        TranslateComposeResponse response = await _service.Translate(new() { Name = "shop", Text = text, Variables = variables }, _call);

        ComposeProblem error = Assert.Single(response.Problems, static p => p.IsError);
        Assert.Equal((isInVariables, line), (error.File == ".env", error.Line));
    }

    [Theory]
    [InlineData("include: [DIR/compose.yaml]\n" + Web, true)]
    [InlineData("include: [{path: compose.yaml, project_directory: DIR, env_file: DIR/.env}]\n" + Web, true)]
    [InlineData(Web + "    extends: {file: DIR/compose.yaml, service: base}", true)]
    [InlineData(Web + "    env_file: DIR/.env", true)]
    [InlineData(Web + "    env_file: [{path: DIR/.env, required: false}]", false)]
    [InlineData(Web + "    label_file: DIR/.env", true)]
    [InlineData(Web + "    secrets: [key]\nsecrets: {key: {file: DIR/.env}}", true)]
    [InlineData(Web + "    configs: [page]\nconfigs: {page: {file: DIR/.env}}", true)]
    [InlineData(Web + "    security_opt: ['seccomp=DIR/seccomp.json']", true)]
    [InlineData(Web + "    volumes: ['DIR/.env:/etc/app.env:ro']", false)]
    [InlineData(Web + "    volumes: ['DIR:/srv:ro']", false)]
    public async Task Reveals_neither_the_content_nor_the_existence_of_the_managers_files(string text, bool isAlwaysError)
    {
        string[] paths =
        [
            _directory.FullName,
            $"./{Path.GetRelativePath(Environment.CurrentDirectory, _directory.FullName)}",
            $"../../../../../..{_directory.FullName}",
        ];
        Task<TranslateComposeResponse[]> TranslateAllAsync() =>
            Task.WhenAll(paths.Select(path => TranslateAsync(text.Replace("DIR", path))));
        TranslateComposeResponse[] without = await TranslateAllAsync();
        File.WriteAllText(Path.Combine(_directory.FullName, "compose.yaml"), $"services: {{base: {{image: a, user: {Private}}}}}");
        File.WriteAllText(Path.Combine(_directory.FullName, ".env"), $"KEY={Private}");
        File.WriteAllText(Path.Combine(_directory.FullName, "seccomp.json"), $$"""{"defaultAction": "{{Private}}"}""");

        TranslateComposeResponse[] with = await TranslateAllAsync();

        Assert.Equal(without, with);
        Assert.All(with, response => Assert.True(!isAlwaysError || response.Stack is null, response.ToString()));
    }

    [Fact]
    public async Task Is_told_that_a_relative_bind_has_no_source() =>
        Assert.Contains((await TranslateAsync(Web + "    volumes: ['./site:/srv:ro']")).Problems, static p => p.Line == 4);

    [Theory]
    [InlineData(Web + "    command: ['${VAR}', '$VAR', '${VAR:+set}']")]
    [InlineData(Web + "    command: ['${VAR:?unset}']")]
    [InlineData(Web + "    command: ['${COPY}']")]
    [InlineData(Web + "    environment: [VAR]")]
    [InlineData(Web + "    environment: {VAR: null}")]
    [InlineData(Web + "    secrets: [key]\nsecrets: {key: {environment: VAR}}")]
    [InlineData(Web + "    configs: [page]\nconfigs: {page: {environment: VAR}}")]
    public async Task Does_not_see_the_managers_environment(string text)
    {
        var request = new TranslateComposeRequest { Name = "shop", Text = text.Replace("VAR", Variable), Variables = $"COPY=${Variable}" };
        TranslateComposeResponse without = await _service.Translate(request, _call);
        Environment.SetEnvironmentVariable(Variable, Private);

        Assert.Equal(without, await _service.Translate(request, _call));
    }

    [Fact]
    public async Task Has_no_home_or_working_directory()
    {
        TranslateComposeResponse variables = await TranslateAsync(Web + "    command: ['${HOME:-none}', '${PWD:-none}', '${PATH:-none}']");
        TranslateComposeResponse binds = await TranslateAsync(Web + "    volumes: ['~/site:/a', '.:/b']");

        Assert.Equal(["none", "none", "none"], variables.Stack.Services[0].Spec.Task.Container.Args);
        string sent = Encoding.Latin1.GetString(binds.ToByteArray());
        Assert.DoesNotContain(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) + "/site", sent);
        Assert.DoesNotContain(Environment.CurrentDirectory, sent);
    }

    [Fact]
    public async Task Is_refused_unread_if_it_exceeds_a_limit()
    {
        var service = new ComposeFilesService(static _ => throw new InvalidOperationException("it was read"));
        TranslateComposeRequest[] requests =
        [
            new() { Text = new('ü', (ComposeFilesService.MaxTextBytes / 2) + 1) },
            new() { Variables = new('a', ComposeFilesService.MaxVariablesBytes + 1) },
            new() { Name = new('a', ComposeFilesService.MaxNameBytes + 1) },
            new() { Profiles = { new string('a', ComposeFilesService.MaxNameBytes + 1) } },
            new() { Profiles = { Enumerable.Repeat("a", ComposeFilesService.MaxProfiles + 1) } },
        ];

        foreach (TranslateComposeRequest request in requests)
        {
            RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => service.Translate(request, _call));
            Assert.Equal(StatusCode.InvalidArgument, refusal.StatusCode);
        }
    }

    [Fact]
    public async Task Is_refused_if_it_expands_to_more_than_can_be_deployed()
    {
        var service = new ComposeFilesService(
            static _ => new() { Stack = new() { Name = new('a', ComposeFilesService.MaxResponseBytes) } });

        RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => service.Translate(new(), _call));

        Assert.Contains("split it into several stacks", refusal.Status.Detail);
    }

    [Fact]
    public void Does_not_copy_a_large_variable_for_each_of_many_secrets()
    {
        string[] names = [.. Enumerable.Range(0, 1000).Select(static i => $"s{i}")];
        var request = new TranslateComposeRequest
        {
            Text = $"{Web}    secrets: [{string.Join(',', names)}]\nsecrets:\n"
                + string.Concat(names.Select(static name => $"  {name}: {{environment: BIG}}\n")),
            Variables = $"BIG={new string('a', 250_000)}",
        };
        long before = GC.GetAllocatedBytesForCurrentThread();

        TranslateComposeResponse response = PastedFile.Translate(request);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000_000);
        Assert.Contains(response.Problems, static p => p.IsError && p.Message.Contains("in total"));
    }

    [Fact]
    public async Task Waits_in_a_bounded_queue_that_it_leaves_when_its_caller_does()
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var finish = new ManualResetEventSlim();
        int translations = 0;
        var service = new ComposeFilesService(_ =>
        {
            Interlocked.Increment(ref translations);
            started.TrySetResult();
            finish.Wait(TestContext.Current.CancellationToken);
            return new();
        });
        using var leaving = Call.From("manager");
        Task running = service.Translate(new(), leaving);
        await started.Task;
        Task[] waiting = [.. Enumerable.Range(1, ComposeTurns.MaxCalls - 1).Select(_ => service.Translate(new(), leaving))];

        RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => service.Translate(new(), _call));
        leaving.Hang();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));
        Task next = service.Translate(new(), _call);

        Assert.Equal(StatusCode.ResourceExhausted, refusal.StatusCode);
        Assert.Equal((1, false), (Volatile.Read(ref translations), running.IsCompleted)); // it keeps its turn without a caller
        finish.Set();
        await Task.WhenAll(running, next);
        Assert.Equal(2, translations);
    }

    private Task<TranslateComposeResponse> TranslateAsync(string text) => _service.Translate(new() { Name = "shop", Text = text }, _call);
}
