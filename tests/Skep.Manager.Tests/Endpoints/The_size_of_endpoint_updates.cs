using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Endpoints.Delivery;
using Skep.Manager.Endpoints.Table;
using Skep.V1;
using static Skep.Manager.Tests.Endpoints.Objects;

namespace Skep.Manager.Tests.Endpoints;

/// <summary>One network with 500 tasks on the nodes n1 and n2.</summary>
public sealed class The_size_of_endpoint_updates : IDisposable
{
    private const int Tasks = 500;

    private readonly TableCluster _c = new();
    private readonly Replica _table = new();
    private readonly List<string> _taskIds = [];

    public The_size_of_endpoint_updates()
    {
        var random = new Random(1);
        (Network net, string service) = (Overlay(Ids.New(random)), Ids.New(random));
        for (int i = 0; i < Tasks; i++)
        {
            _taskIds.Add(Ids.New(random));
            _c.Store.Put(Running(_taskIds[i], $"n{1 + (i % 2)}", service).On(net, $"10.0.{i / 250}.{1 + (i % 250)}/16"));
        }
    }

    public void Dispose() => _c.Dispose();

    [Fact]
    public void Is_below_50_bytes_per_task_which_are_encoded_once_for_all_nodes()
    {
        EndpointUpdate first = Connect(_c.CatchUp(), _table), second = Connect(_c.Watchers, new(), "n2");

        Assert.Equal(Tasks, _table.Tasks.Count());
        Assert.InRange(first.CalculateSize(), 1, 50 * Tasks);
        Assert.Equal<object>(first.Blocks, second.Blocks, ReferenceEqualityComparer.Instance);
    }

    [Fact]
    public void After_an_election_is_that_of_the_changes_since()
    {
        Connect(_c.CatchUp(), _table);
        Watchers next = Elect();
        next.Table.Withdraw(_taskIds[7]);

        Assert.InRange(Connect(next, _table).CalculateSize(), 1, 500);
        Assert.Equal(Tasks - 1, _table.Tasks.Count(static task => task.Serving));
    }

    [Fact]
    public void Is_that_of_a_whole_topic_if_the_new_leader_never_had_the_nodes_state_of_it()
    {
        _c.CatchUp().Table.Withdraw(_taskIds[7]);
        Connect(_c.Watchers, _table);

        Assert.Equal([EndpointTopics.Nodes, EndpointTopics.Ports], Connect(Elect(), _table).KeptTopics.Order());
        Assert.Equal(Tasks, _table.Tasks.Count(static task => task.Serving));
    }

    [Fact]
    public void Stays_for_a_node_of_an_earlier_release()
    {
        EndpointUpdate update = Assert.Single(_c.Send("n1"));

        Assert.Equal((0, 0, Tasks), (update.Blocks.Count, update.Digests.Count, update.Put.Count(static entry => entry.Task is not null)));
    }

    private static EndpointUpdate Connect(Watchers leader, Replica table, string node = "n1")
    {
        Watcher watcher = leader.Open(node);
        table.Reconnect();
        watcher.Resume(table.FirstAck);
        EndpointUpdate update = Assert.Single(leader.Take(watcher, TimeSpan.Zero));
        table.Receive(update);
        return update;
    }

    private Watchers Elect() => new(new EndpointTable(_c.Store.CaptureLists(), _c.Store.Version, []), epoch: 2);
}
