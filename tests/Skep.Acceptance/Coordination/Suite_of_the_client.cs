namespace Skep.Acceptance.Coordination;

/// <summary>The tests of the .NET client, which run against Debian's ZooKeeper by themselves, run against Skep.</summary>
public sealed class Suite_of_the_client
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);
    private static readonly string Program = AppContext.BaseDirectory.Replace(
        "Skep.Acceptance", "Skep.Coordination.Client.Tests", StringComparison.Ordinal) + "Skep.Coordination.Client.Tests";

    [Fact]
    public async Task It_holds_for_Skeps_servers_as_for_ZooKeeper()
    {
        await using SkepServers servers = await SkepServers.StartAsync(managers: 3);
        Said said = await Shell.RunAsync(
            Program,
            ["-noColor"],
            environment: new Dictionary<string, string> { ["SKEP_COORDINATION_SERVER"] = servers.Connect },
            timeout: Timeout);
        Assert.True(said.Exit == 0, $"against three of Skep's servers:\n{said.Output}{said.Errors}\n{await servers.LogsAsync()}");
    }
}
