using Docker.Swarmkit.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Nodes;

public sealed class Nodes_with_the_same_name
{
    [Fact]
    public async Task Are_listed_with_their_IDs_and_states()
    {
        await using FakeManager manager = await new FakeManager().StartAsync();
        List<Node> nodes = manager.Control.AddNodes().Nodes;
        (nodes[1].Description.Hostname, nodes[1].Status.State) = ("node-1", NodeStatus.Types.State.Down);

        (await manager.RunAsync("node", "demote", "node-1")).Fails(
            $"node node-1 is ambiguous (2 matches found): specify an ID, such as {nodes[0].Id} (READY) or {nodes[1].Id} (DOWN)");
    }
}
