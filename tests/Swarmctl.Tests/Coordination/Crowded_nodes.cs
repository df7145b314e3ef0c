using Skep.Coordination.Client;
using Skep.TestEngine;

namespace Swarmctl.Tests.Coordination;

/// <summary>A node whose children's names alone are longer than any request may be: servers list them all the same.</summary>
[Needs("zookeeper", "default-jre-headless")]
public sealed class Crowded_nodes
{
    private const int Children = 4_500;
    private const int LettersOfName = 1_000;

    [Fact]
    public async Task More_than_four_MiB_of_names_are_listed_exported_and_removed()
    {
        using var server = RealZooKeeper.StartOrSkip("maxClientCnxns=0\nsnapCount=1000000\n");
        string address = $"127.0.0.1:{server.Port}", filler = new('x', LettersOfName);
        await using (CoordinationClient client = await CoordinationClient.ConnectAsync(
            new CoordinationClientOptions { Servers = [address], ConnectTimeout = TimeSpan.FromSeconds(60) }))
        {
            await client.CreateAsync("/crowd");
            await Task.WhenAll(Enumerable.Range(0, Children).Chunk(500).Select(part =>
            {
                var transaction = new Transaction();
                part.ToList().ForEach(i => transaction.Create($"/crowd/{filler}{i}"));
                return client.MultiAsync(transaction);
            }));
        }
        var command = new Command(address);
        Assert.Equal(Children, (await command.OutputAsync("ls", "/crowd")).Count(static c => c == '\n'));
        string directory = Directory.CreateTempSubdirectory("swarmctl-crowd-").FullName;
        try
        {
            Assert.Contains(
                $"Saved {Children + 2:N0} znodes",
                await command.OutputAsync("export", Path.Combine(directory, "crowd"), "/crowd"),
                StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
        await command.OutputAsync("rm", "-r", "/crowd");
        Assert.Equal("zookeeper\n", await command.OutputAsync("ls"));
    }
}
