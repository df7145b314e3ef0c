using System.Net;
using Skep.Networking.Model;
using Skep.Networking.Wanted;
using Skep.V1;
using static Skep.Networking.Tests.Wanted.Sample;

namespace Skep.Networking.Tests.Wanted;

public sealed class RoutePlanTests
{
    [Fact]
    public void The_address_of_a_port_is_the_same_in_every_release() =>
        Assert.Equal("252.16.244.134:61694", $"{RouteAddress.Of("task2", 80)}");

    [Fact]
    public void A_node_translates_the_valid_ports_of_its_own_routed_tasks_whether_or_not_they_serve()
    {
        WantedState state = State(
            Node(1), RouteTask(2, node: 0, 80, 80, 81, 0, 70_000), RouteTask(3, node: 0, 80), RouteTask(5, node: 1, 80))
            .With(Container(1, 2) with { IsWithdrawn = true }, Container(1, 3) with { Address = null }, Container(1, 4));

        Assert.Equal(["10.0.1.2 . 80", "10.0.1.2 . 81", "10.0.1.3 . 80"], state.Values("routed"));
    }

    [Fact]
    public void Two_ports_with_the_same_address_are_both_refused_until_one_has_gone()
    {
        LocalTask first = Container(1, 2) with { Id = "task124123" }, second = Container(1, 3) with { Id = "task489780" };
        WantedState state = State(RouteTask(124123, node: 0, 80), RouteTask(489780, node: 0, 80)).With(first, second);
        Assert.Empty(state.Values("routed"));

        state.SetTask(first.Id, null);

        Assert.Equal(["10.0.1.3 . 80"], state.With().Values("routed"));
    }

    [Theory]
    [InlineData("0.0.0.0", "169.254.64.1")]
    [InlineData("::", "169.254.64.1")]
    [InlineData("::1", "169.254.64.1")]
    [InlineData("192.0.2.10", "192.0.2.10")]
    [InlineData("127.0.0.1", "127.0.0.1")]
    public void A_process_is_reached_where_it_listens_and_the_loopback_is_opened_only_for_one_that_needs_it(string listens, string target)
    {
        WantedState state = State(RouteTask(2, node: 0, 80)).With(Process(2, Web));

        state.SetHost(Host((new(80, IsUdp: false), IPAddress.Parse(listens))));

        Assert.Equal([$"{target} . 80"], state.With().Values("routed"));
        Assert.Equal(target == "127.0.0.1", state.Objects.Contains(TransitSetting.RoutesToLoopback));
    }

    [Fact]
    public void A_router_needs_the_tunnel_only_while_a_peer_has_a_routed_task()
    {
        WantedState state = State(Node(1), RouteTask(6, node: 2, 80)).With();
        Assert.Empty(state.Objects.All<Demand>());

        state.Change(null, RouteTask(5, node: 1, 80));
        Assert.NotEmpty(state.With().Objects.All<Demand>());

        state.Change(RouteTask(5, node: 1, 80), null);
        Assert.Empty(state.With().Objects.All<Demand>());
    }

    [Fact]
    public void A_process_on_a_peer_is_reached_through_the_tunnel_and_otherwise_at_the_address_of_its_node()
    {
        RouteTaskEntry task = new(RouteTask(2, node: 1, 80).RouteTask) { HostAddress = "192.0.2.11" };

        Assert.Equal([new(RouteAddress.Of("task2", 80), Marks.ViaPeer + 101)], TargetsOf(State(Node(1)), task, 80));
        Assert.Equal([new(IPEndPoint.Parse("192.0.2.11:80"))], TargetsOf(State(), task, 80));
    }

    [Theory]
    [InlineData(null, 1, 80, "the router's node has no data path")]
    [InlineData("192.0.2.10", 2, 80, "the task's node has no data path")]
    [InlineData("2001:db8::10", 1, 80, "the data paths of the router's node and the task's node have different address families")]
    [InlineData("192.0.2.10", 1, 65_536, "invalid port 65536")]
    public void Without_a_path_to_a_container_the_error_says_what_is_missing(string? ownAddress, int node, int port, string expected)
    {
        WantedState state = State(Node(1));
        state.SetDataPath(ownAddress is null ? null : Sample.Path with { Address = IPAddress.Parse(ownAddress) });

        IOException e = Assert.Throws<IOException>(() => TargetsOf(state, RouteTask(2, node).RouteTask, port));

        Assert.StartsWith(expected, e.Message, StringComparison.Ordinal);
    }

    private static RouteTarget[] TargetsOf(WantedState state, RouteTaskEntry task, int port)
    {
        state.Change(null, new() { Key = task.TaskId, RouteTask = task });
        return RoutePlan.TargetsOf(RoutePlan.PathsOf(state.View), task, port);
    }
}
