using Skep.Api;
using Skep.Node.Services;

namespace Skep.Node.Tests.Services;

public sealed class Services_of_every_node
{
    private readonly List<string> _events = [];

    [Fact]
    public async Task Start_in_order_and_stop_in_reverse_order()
    {
        await using (var host = new NodeServiceHost())
        {
            await StartAsync(host, new("a", _events), new("b", _events));
        }
        Assert.Equal(["start a", "start b", "stop b", "stop a"], _events);
    }

    [Fact]
    public async Task Are_stopped_if_one_cannot_start()
    {
        await using (var host = new NodeServiceHost())
        {
            await Assert.ThrowsAsync<NodeStartException>(
                () => StartAsync(host, new("a", _events), new("b", _events, canStart: false), new("c", _events)));
        }
        Assert.Equal(["start a", "start b", "stop b", "stop a"], _events);
    }

    [Fact]
    public async Task Fail_the_node_only_by_a_fault()
    {
        var running = new TaskCompletionSource();
        await using var host = new NodeServiceHost();
        await StartAsync(host, new("finished", _events), new("running", _events) { Failure = running.Task });
        Assert.False(host.Failure.IsCompleted);

        running.SetException(new IOException("no disk"));

        Assert.Equal("no disk", (await Assert.ThrowsAsync<IOException>(() => host.Failure)).Message);
    }

    [Fact]
    public void Declare_their_labels_ports_and_task_environment()
    {
        NodeOptions plain = With(), broker = With("--streams", "9092", "--offers", "5050");

        Assert.Equal([StreamsLabel.Level], NodeServices.Labels(plain).Select(static label => label.Key));
        Assert.Empty(NodeServices.Ports(plain.ServiceFlags));
        Assert.Empty(NodeServices.TaskEnvironment(plain.ServiceFlags));
        Assert.Equal([new(StreamsLabel.OfNode, "yes"), new("skep.offers", "127.0.0.1:5050")], NodeServices.Labels(broker).Skip(1));
        Assert.Equal(
            [("--streams", 9092, false), ("--streams-peers", 4243, false), ("--offers", 5050, true)],
            NodeServices.Ports(broker.ServiceFlags).Select(static port => (port.Flag, port.Address.Port, port.IsForManagersOnly)));
        Assert.Equal([$"{StreamsLabel.Variable}=127.0.0.1:9092"], NodeServices.TaskEnvironment(broker.ServiceFlags));
    }

    private static NodeOptions With(params string[] flags) => new() { StateDirectory = "", ServiceFlags = NodeServices.Parse(flags) };

    private static Task StartAsync(NodeServiceHost host, params Service[] services) =>
        host.StartAsync(services, static () => static _ => throw new IOException("no manager"), TestContext.Current.CancellationToken);

    private sealed class Service(string name, List<string> events, bool canStart = true) : INodeService
    {
        public Task Failure { get; init; } = Task.CompletedTask;

        public Task StartAsync(ConnectManager connect, CancellationToken ct)
        {
            events.Add($"start {name}");
            return canStart ? Task.CompletedTask : throw new NodeStartException("port in use");
        }

        public ValueTask DisposeAsync()
        {
            events.Add($"stop {name}");
            return ValueTask.CompletedTask;
        }
    }
}
