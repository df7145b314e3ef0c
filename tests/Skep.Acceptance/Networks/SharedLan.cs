using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>
/// Three nodes that the classes with <c>[Collection(SharedLan.Name)]</c> use, one test at a time. node-1 is the manager and serves
/// coordination; node-1 and node-2 are brokers. Each has another engine or image store, and node-3 the oldest. Each test uses its own
/// names and ports, and leaves the nodes working.
/// </summary>
[CollectionDefinition(Name)]
public sealed class SharedLan : ICollectionFixture<SharedLan.Fixture>
{
    public const string Name = "Three machines";

    public sealed class Fixture : IAsyncDisposable
    {
        private Task<LanCluster>? _cluster;
        private Task<SharedServices>? _services;

        public async ValueTask DisposeAsync()
        {
            if (_cluster is { IsCompletedSuccessfully: true })
            {
                await (await _cluster).DisposeAsync();
            }
        }

        /// <summary>The cluster with its long-lived services, which the first caller starts.</summary>
        internal async Task<SharedServices> ServicesAsync() => await (_services ??= SharedServices.StartAsync(await GetAsync()));

        /// <summary>The cluster, which the first caller starts.</summary>
        internal Task<LanCluster> GetAsync() => _cluster ??= LanCluster.StartAsync(3, FlagsOf, lastEngine: EngineBuild.Oldest);

        private static string[] FlagsOf(LanMachine machine) => machine.Name switch
        {
            "node-1" => ["--streams", "9092", "--coordination", "2181"],
            "node-2" => ["--streams", "9092"],
            _ => [],
        };
    }
}
