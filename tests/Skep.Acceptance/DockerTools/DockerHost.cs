using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.DockerTools;

/// <summary>One manager with an engine and the Engine API, on a machine without a route to a registry.</summary>
public sealed class DockerHost : IAsyncDisposable
{
    internal const string DebianDocker = "/usr/bin/docker";

    private LanCluster? _cluster;
    private Task<LanCluster>? _started;

    /// <summary>A directory for the files of tests.</summary>
    internal string Directory => _cluster!.Skep.Directory;

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    internal Task<LanCluster> GetAsync() => _started ??= StartAsync();

    /// <summary>Runs a client on the manager's machine, with <c>DOCKER_HOST</c> set.</summary>
    internal async Task<Said> RunAsync(string program, IEnumerable<string> arguments, string? input = null)
    {
        LanMachine machine = (await GetAsync())[1].Machine;
        Dictionary<string, string> environment = new()
        {
            ["DOCKER_HOST"] = $"unix://{SocketOf(machine)}",
            ["HOME"] = Directory,
            ["LC_ALL"] = "C.UTF-8",
        };
        return await Shell.RunAsync(
            machine.Wrapper[0], [.. machine.Wrapper[1..], program, .. arguments], input, environment, TimeSpan.FromMinutes(3));
    }

    private static string SocketOf(LanMachine machine) => Path.Combine(machine.Engine.Directory, "swarmd-docker.sock");

    private async Task<LanCluster> StartAsync() =>
        _cluster = await LanCluster.StartAsync(1, static machine => ["--listen-engine-api", SocketOf(machine)]);
}
