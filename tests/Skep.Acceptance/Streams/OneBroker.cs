[assembly: AssemblyFixture(typeof(Skep.Acceptance.Streams.OneBroker))]

namespace Skep.Acceptance.Streams;

/// <summary>A cluster of one node, which is a broker. All tests of clients share it; the first that asks for it starts it.</summary>
public sealed class OneBroker : IAsyncDisposable
{
    private readonly string _address = $"127.0.0.1:{Ports.Free()}";
    private readonly Lazy<Task<SkepCluster>> _cluster;

    public OneBroker() => _cluster = new(async () =>
    {
        SkepCluster cluster = await SkepCluster.StartAsync(
            workers: 0, flags: ["--streams", _address, "--streams-peers", $"127.0.0.1:{Ports.Free()}"]);
        await WireClient.UntilServedAsync(_address);
        return cluster;
    });

    /// <summary>Where clients reach the broker, which runs.</summary>
    public async Task<string> AddressAsync()
    {
        await _cluster.Value;
        return _address;
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
        {
            await (await _cluster.Value).DisposeAsync();
        }
    }

    /// <summary>What the broker said, if the test that ends now failed.</summary>
    internal async Task TellAsync()
    {
        if (_cluster is { IsValueCreated: true, Value.IsCompletedSuccessfully: true }
            && TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(await (await _cluster.Value).LogsAsync());
        }
    }
}
