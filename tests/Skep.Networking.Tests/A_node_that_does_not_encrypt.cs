using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Networking.Model;
using Skep.Specs;

namespace Skep.Networking.Tests;

public sealed class A_node_that_does_not_encrypt : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-network-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Attaches_no_task_to_an_encrypted_network()
    {
        var time = new FakeTimeProvider();
        await using var node = new NodeNetwork(
            new() { Directory = _directory.FullName, NodeId = () => "self", Time = time }, NullLogger.Instance);
        node.Start();
        var secret = new Network
        {
            Id = "secret",
            Spec = new(),
            DriverState = new() { Name = OverlayNetworks.Driver, Options = { [OverlayNetworks.VxlanOption] = "8193", ["encrypted"] = "" } },
            Ipam = new() { Configs = { new IPAMConfig { Subnet = "10.77.1.0/24", Gateway = "10.77.1.1" } } },
        };
        node.Put(new SwarmTask { Id = "t", Networks = { new NetworkAttachment { Network = secret, Addresses = { "10.77.1.5/24" } } } });

        // An attempt whose time ends before the node has looked at the task says only that the node is busy.
        Task attempt = node.UntilAttachedAsync("t", TestContext.Current.CancellationToken);
        await Poll.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(2));
            if (WasBusy(attempt))
            {
                attempt = node.UntilAttachedAsync("t", TestContext.Current.CancellationToken);
            }
            return attempt.IsCompleted && !WasBusy(attempt);
        });

        NetworkException refusal = await Assert.ThrowsAsync<NetworkException>(() => attempt);
        Assert.Contains("secret is encrypted, and this node's traffic is not", refusal.Message);
    }

    private static bool WasBusy(Task attempt) => attempt.Exception?.InnerException?.Message.Contains("busy") == true;
}
