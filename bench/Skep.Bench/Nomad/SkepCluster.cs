using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Bench.Shared;

namespace Skep.Bench.Nomad;

/// <summary>Skep, with process tasks. A write creates a config.</summary>
/// <param name="wrapper">A command prefix for the managers.</param>
internal sealed class SkepCluster(params string[] wrapper) : IOrchestrator
{
    private static readonly ByteString Data = ByteString.CopyFrom(new byte[128]);

    private readonly HashSet<string> _services = [];
    private LocalCluster _group = null!;

    public async Task StartAsync() => _group = await LocalCluster.StartAsync(IOrchestrator.Servers, wrapperOf: _ => wrapper);

    public async Task StopAsync() => await _group.DisposeAsync();

    public Task UntilNodesAreReadyAsync() => Measurements.UntilAsync("the nodes", async () =>
        (await _group.ControlOf(0).ListNodesAsync(new())).Nodes.All(static n => n.Status.State == NodeStatus.Types.State.Ready));

    public Task<int> LeaderAsync() => _group.LeaderAsync();

    public async Task<bool> TryWriteAsync(int server)
    {
        try
        {
            await _group.ControlOf(server).CreateConfigAsync(
                new() { Spec = new() { Annotations = new() { Name = $"{Guid.NewGuid():N}" }, Data = Data } });
            return true;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
        {
            return false;
        }
    }

    public Task DeployAsync(string name, int replicas, int seconds)
    {
        string[] command = !_services.Add(name) ? ["update", name] :
        [
            "create", "--name", name, "--runtime", "process", "--command", Processes.Sleep, "--restart-delay", "0s",
            "--update-parallelism", $"{IOrchestrator.UpdateParallelism}",
        ];
        return Machine.RunAsync(
            _group.Swarmctl, ["--socket", _group.SocketOf(0), "service", .. command, "--replicas", $"{replicas}", "--args", $"{seconds}"]);
    }

    public void Kill(int server) => _group.Kill(server);
}
