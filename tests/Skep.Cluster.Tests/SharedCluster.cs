namespace Skep.Cluster.Tests;

/// <summary>Three managers that serve everything. Each test uses names of its own, and leaves all three running.</summary>
public sealed class SharedCluster : ClusterFixture
{
    private static readonly string[] Listeners =
        ["--streams", "--streams-peers", "--coordination", "--console", "--router-http", "--offers"];

    internal override Task<SkepCluster> StartAsync() => SkepCluster.StartManagersAsync(managers: 3, workers: 0, NextFlags, Programs.Swarmd);

    private static string[] NextFlags() => [.. Listeners.SelectMany(static flag => (string[])[flag, $"127.0.0.1:{Ports.Free()}"])];
}
