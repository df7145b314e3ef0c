using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>Nodes for the tests of one class. The first test starts them, so that it can be skipped.</summary>
public abstract class LanFixture : IAsyncDisposable
{
    private LanCluster? _cluster;
    private Task<LanCluster>? _started;

    private protected virtual int Nodes => 3;

    private protected virtual int Managers => 1;

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    internal Task<LanCluster> GetAsync() => _started ??= StartAsync();

    /// <summary>More flags for a machine's swarmd.</summary>
    private protected virtual string[] FlagsOf(LanMachine machine) => [];

    private protected abstract Task PrepareAsync(LanCluster cluster);

    private async Task<LanCluster> StartAsync()
    {
        _cluster = await LanCluster.StartAsync(Nodes, FlagsOf, managers: Managers);
        await PrepareAsync(_cluster);
        return _cluster;
    }
}
