namespace Skep.Cluster.Tests;

/// <summary>A test on the <see cref="SharedCluster"/>. If it fails, its output has the daemons' logs.</summary>
public abstract class ClusterTest(SharedCluster fixture) : IAsyncLifetime
{
    private protected SkepCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await fixture.GetAsync();

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await fixture.TellAsync();
    }

    /// <summary>The addresses that a flag gives the daemons, separated by commas.</summary>
    private protected string AddressesOf(string flag) => string.Join(',', Cluster.Daemons.Select(daemon => daemon.Flag(flag)));

    private protected async Task<string> StreamsAsync(string[] arguments, string? input = null) =>
        (await Cluster.CtlWithBrokersAsync(input, arguments)).Ok;

    /// <summary>Creates a topic with a replica on each node, as soon as all brokers have registered.</summary>
    private protected Task CreateTopicAsync(string topic) => Cluster.WrittenAsync(
        () => StreamsAsync(["streams", "create", topic, "--replication-factor", "3"]));
}
