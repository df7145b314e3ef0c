using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Connection;

public sealed class Saved_contexts : IAsyncLifetime
{
    private readonly FakeManager _manager = new();

    private string FilePath => Path.Combine(_manager.WorkingDirectory, ".config", "skep", "contexts.json");

    public async ValueTask InitializeAsync()
    {
        await _manager.StartAsync();
        _manager.Variables["HOME"] = _manager.WorkingDirectory;
        (await RunAsync("context", "create", "here", _manager.Socket)).Succeeds();
        (await RunAsync("context", "create", "gone", Path.Combine(_manager.WorkingDirectory, "gone.sock"))).Succeeds();
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task Are_chosen_by_a_flag_then_by_a_variable_and_then_by_the_last_use()
    {
        (await RunAsync("context", "use", "here")).Succeeds();
        (await RunAsync("node", "ls")).Succeeds();

        _manager.Variables["SWARM_CONTEXT"] = "gone";
        Assert.Contains("gone.sock: no such file", (await RunAsync("node", "ls")).Errors, StringComparison.Ordinal);
        (await RunAsync("--context", "here", "node", "ls")).Succeeds();
        (await RunAsync("node", "ls", "--socket", _manager.Socket)).Succeeds();

        CommandResult list = await RunAsync("context", "ls");
        Assert.Matches(@"\nhere +\* ", list.Output);
        Assert.Equal("Warning: SWARM_CONTEXT is set, and overrides the current context\n", list.Errors);
    }

    [Fact]
    public async Task Never_fall_back_on_another_cluster()
    {
        (await RunAsync("context", "use", "gone")).Succeeds();

        (await RunAsync("context", "rm", "gone")).Fails("context gone is in use: first choose another with swarmctl context use");
        (await RunAsync("--context", "hree", "node", "ls")).Fails("context \"hree\" not found: see swarmctl context ls");
        (await RunAsync("--context", "here", "--socket", _manager.Socket, "node", "ls"))
            .Fails("--socket and --context both name a manager: specify one of them");
        Assert.EndsWith("with --context, such as default\n", (await RunAsync("cluster", "unlock")).Errors, StringComparison.Ordinal);
        (await RunAsync("--context", "here", "dataplane", "stats"))
            .Fails("a context names a manager, not a data plane: specify its socket with --socket");
        await File.WriteAllTextAsync(FilePath, "{\"current\": 5}", TestContext.Current.CancellationToken);
        CommandResult result = await RunAsync("node", "ls");
        Assert.StartsWith($"Error: cannot read the contexts in {FilePath}", result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keep_the_path_of_a_token_and_not_the_token()
    {
        string token = Path.Combine(_manager.WorkingDirectory, "token.txt");
        await File.WriteAllTextAsync(token, "skep_secret\n", TestContext.Current.CancellationToken);

        (await RunAsync("context", "create", "ci", "https://127.0.0.1:1", "--token-file", token)).Succeeds();
        (await RunAsync("context", "rm", "gone")).Succeeds();

        string saved = await File.ReadAllTextAsync(FilePath, TestContext.Current.CancellationToken);
        Assert.Contains(token, saved, StringComparison.Ordinal);
        Assert.DoesNotMatch("skep_secret|gone", saved);
        File.Delete(token);
        CommandResult result = await RunAsync("--context", "ci", "node", "ls");
        Assert.StartsWith("Error: cannot read the context's token", result.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("here /a.sock", "context here already exists: choose another name")]
    [InlineData("default /a.sock", "context default already exists: choose another name")]
    [InlineData("a/b /a.sock", "invalid name \"a/b\": expected up to 64 letters, digits, - _ or .")]
    [InlineData("a tcp://b:1", "invalid address \"tcp://b:1\": expected a path, ssh://user@host or https://HOST:8080")]
    [InlineData("a https://b --token-file /missing", "--token-file: /missing does not exist")]
    [InlineData("a https://b", "a console's URL needs --token-file: save what swarmctl token create prints")]
    [InlineData("a", "expected: swarmctl context create NAME ADDRESS")]
    public async Task Refuse_what_could_not_work(string arguments, string error) =>
        (await RunAsync(["context", "create", .. arguments.Split(' ')])).Fails(error);

    private Task<CommandResult> RunAsync(params string[] args) => _manager.RunWithoutSocketAsync("", args);
}
