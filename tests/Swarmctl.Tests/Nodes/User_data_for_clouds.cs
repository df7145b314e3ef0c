using System.Diagnostics;
using Docker.Swarmkit.V1;
using Skep.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Nodes;

/// <summary><c>node add</c> against managers that a test makes up.</summary>
public sealed class User_data_for_clouds : IAsyncLifetime
{
    private readonly FakeManager _manager = new();

    public async ValueTask InitializeAsync()
    {
        await _manager.StartAsync();
        _manager.Control.Clusters.Add(new Cluster
        {
            Id = "cluster1",
            RootCa = new() { JoinTokens = new() { Worker = "SWMTKN-1-worker", Manager = "SWMTKN-1-manager" } },
        });
        _manager.Packages.Own = new PackageDescription { Digest = new string('a', 64) };
        Managers("10.0.0.1:4242", "10.0.0.2:4242");
    }

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task Hold_a_script_and_a_file_with_the_token()
    {
        CommandResult said = await _manager.RunAsync("node", "add", "--cloud-init", "--", "--coordination", "it's: 2181");

        Assert.Equal(0, said.ExitCode);
        Assert.StartsWith("Warning: this text contains the join token for workers", said.Errors, StringComparison.Ordinal);
        string[] lines = said.Output.Split('\n');
        Assert.Equal("#cloud-config", lines[0]);
        Assert.Equal("join-token = \"SWMTKN-1-worker\"", Assert.Single(File("join.toml", "0600")));
        string[] script = File("install.sh", "0700");
        Assert.Contains("digest=" + new string('a', 64), script);
        Assert.Contains("    for manager in '10.0.0.2:4242' '10.0.0.1:4242'; do", script);
        Assert.Contains(@" '--coordination' 'it'\''s: 2181' &&", string.Join('\n', script), StringComparison.Ordinal);
        Assert.DoesNotContain("SWMTKN", string.Join('\n', script), StringComparison.Ordinal);
        using var shell = Process.Start("/bin/sh", ["-n", "-c", string.Join('\n', script)]);
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);

        // A file of write_files: its content is what is indented by six spaces.
        string[] File(string name, string mode)
        {
            int at = Array.IndexOf(lines, $"  - path: /run/skep/{name}");
            Assert.Equal([$"    permissions: '{mode}'", "    content: |"], lines[(at + 1)..(at + 3)]);
            return [.. lines.Skip(at + 3).TakeWhile(static l => l.Length == 0 || l.StartsWith("      ", StringComparison.Ordinal))
                .Select(static l => l.Length == 0 ? l : l[6..])];
        }
    }

    [Fact]
    public async Task Have_the_managers_token_for_managers() =>
        Assert.Contains(
            "SWMTKN-1-manager",
            (await _manager.RunAsync("node", "add", "--cloud-init", "--manager")).Output,
            StringComparison.Ordinal);

    [Fact]
    public async Task Need_an_address_that_others_can_reach()
    {
        Managers("127.0.0.1:4242");
        CommandResult said = await _manager.RunAsync("node", "add", "--cloud-init");

        Assert.Contains("advertise 127.0.0.1:4242, which other machines cannot reach. Specify", said.Errors, StringComparison.Ordinal);
        Assert.Contains(
            "'10.9.9.9:4242'",
            (await _manager.RunAsync("node", "add", "--cloud-init", "--join-addr", "10.9.9.9:4242")).Output,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Need_a_manager_that_gives_its_programs()
    {
        _manager.Packages.Own = null;
        CommandResult said = await _manager.RunAsync("node", "add", "ssh://web-1");

        Assert.Contains("it runs Skep 0.1.0 or Docker. Upgrade it", said.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("specify the machines", "")]
    [InlineData("do not specify machines", "--cloud-init ssh://web-1")]
    [InlineData("--hostname can only be used with a single machine", "--hostname x ssh://web-1 ssh://web-2")]
    [InlineData("\"web-1\" is not a valid machine address", "web-1")]
    [InlineData("\"ssh://web-1/run/swarmd.sock\" is not a valid machine address", "ssh://web-1/run/swarmd.sock")]
    [InlineData("expected 1 to 64", "--parallel 65 ssh://web-1")]
    [InlineData("--join-token is not allowed after", "ssh://web-1 -- --join-token=x")]
    public async Task Mistakes_are_named_before_anything_happens(string error, string arguments)
    {
        CommandResult said = await _manager.RunAsync(
            ["node", "add", .. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);

        Assert.Equal(255, said.ExitCode);
        Assert.Contains(error, said.Errors, StringComparison.Ordinal);
    }

    private void Managers(params string[] addresses) => _manager.Managers.Managers = new()
    {
        Members = { addresses.Select((a, i) => new ManagerMember { Address = a, Leader = i == addresses.Length - 1 }) },
    };
}
