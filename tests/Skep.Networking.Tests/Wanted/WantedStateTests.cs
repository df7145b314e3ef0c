using System.Net;
using System.Text.RegularExpressions;
using Skep.Networking.Model;
using Skep.Networking.Wanted;
using Skep.V1;
using static Skep.Networking.Tests.Wanted.Sample;

namespace Skep.Networking.Tests.Wanted;

public sealed class WantedStateTests
{
    [Fact]
    public void A_virtual_IP_leads_to_the_serving_tasks_only()
    {
        WantedState state = State(Node(1), Service(1, 0), Task(1, 0, 5, node: 1), Task(1, 0, 6, node: 1, serving: false))
            .With(Container(1, 2));

        Assert.Equal(["10.0.1.5"], state.Values("backends4"));
        Assert.Equal(["fd00:1::5"], state.Values("backends6"));
        Assert.Contains(state.Objects.All<Neighbor>(), n => n.Address.Equals(IPAddress.Parse("10.0.1.6")));
    }

    [Fact]
    public void A_virtual_IP_without_tasks_refuses_connections() =>
        Assert.Equal(["goto no_backend"], State(Service(1, 0)).With(Container(1, 2)).Values("vips4"));

    [Fact]
    public void A_network_without_a_local_task_needs_nothing()
    {
        WantedState state = State(Node(1), Service(1, 0), Task(1, 0, 5, node: 1)).With();

        Assert.Empty(state.Values("vips4"));
        Assert.Empty(state.Objects.All<Demand>());
    }

    [Fact]
    public void A_local_task_that_is_withdrawn_or_has_ended_gets_no_traffic_whatever_the_table_says()
    {
        WantedState state = State(Service(1, 0), Task(1, 0, 2, node: 0), Task(1, 0, 3, node: 0), Task(1, 0, 4, node: 0))
            .With(Container(1, 2), Container(1, 3) with { IsWithdrawn = true });

        Assert.Equal(["10.0.1.2"], state.Values("backends4"));
    }

    [Fact]
    public void One_changed_task_changes_the_same_few_objects_however_many_services_and_tasks_there_are()
    {
        WantedState state = State(
        [
            Node(1), .. Enumerable.Range(0, 1000).Select(s => Service(1, s)),
            .. Enumerable.Range(3, 150).Select(t => Task(1, 0, t, node: 1)),
        ]).With(Container(1, 2));

        state.Change(Task(1, 0, 10, node: 1), Task(1, 0, 10, node: 1, serving: false));

        // Per family: the verdict, the emptied slot, and the last slot, whose backend moves.
        Assert.Equal(2 * 5, state.Commit().All.OfType<Element>().Count());
    }

    [Fact]
    public void Two_tasks_that_claim_one_address_give_one_entry_and_the_other_takes_over()
    {
        EndpointEntry first = Task(1, 0, 5, node: 1), second = new(Task(1, 0, 5, node: 2)) { Key = "other", Task = { TaskId = "other" } };
        WantedState state = State(Node(1), Node(2), first, second).With(Container(1, 2));
        IEnumerable<string> Nodes() =>
            state.Objects.All<Forwarding>().Where(f => f.Link == Network(1).Tunnel && f.Node is not null).Select(f => $"{f.Node}");
        Assert.Single(Nodes());

        state.Change(first, null);
        state.Commit();

        Assert.Equal(["192.0.2.12:4789"], Nodes());
    }

    [Fact]
    public void A_published_port_gives_each_node_a_share_by_its_tasks()
    {
        WantedState state = State(Node(1), Node(2), Port(Web), PortNode(Web, 1, 2), PortNode(Web, 2, 1), PortNode(Web, 0, 1))
            .With(Container(1, 2, Web));

        Assert.Equal(["goto tcp_nodes4_4"], state.Values("tcp_ports4"));
        Assert.Equal(["169.254.64.101", "169.254.64.101", "169.254.64.102"], state.Values("tcp_nodes4"));
        Assert.Equal(["10.0.1.2 . 80"], state.Values("tcp_tasks4"));
    }

    [Fact]
    public void A_local_port_responds_only_on_a_node_with_a_task()
    {
        WantedState state = State(Node(1), Port(Web, local: true), PortNode(Web, 1, 2)).With();
        Assert.False(new PortPlan(state.View, Web).IsWanted);

        state.With(Container(1, 2, Web));

        Assert.Equal(["goto local_tasks"], state.Values("tcp_ports4"));
        Assert.Empty(state.Values("tcp_nodes4"));
    }

    [Fact]
    public void The_rules_stay_until_the_last_task_of_a_local_port_has_ended()
    {
        WantedState state = State(Port(Web, local: true)).With(Process(2, Web) with { IsWithdrawn = true });

        Assert.Empty(state.Values("tcp_ports4"));
        Assert.NotEmpty(state.Objects.All<Demand>());
    }

    [Fact]
    public void A_port_without_the_label_is_only_relayed()
    {
        WantedState state = State().With(Process(2, Web));

        Assert.Empty(state.Objects.All<Demand>());
        Assert.Equal([new(IPAddress.Loopback, 80)], new PortPlan(state.View, Web).RelayBackends);
    }

    [Fact]
    public void A_port_in_conflict_is_not_captured_but_peers_still_reach_the_tasks()
    {
        WantedState state = State(Port(Web));
        state.SetConflict(Web, true);

        state.With(Container(1, 2, Web));

        Assert.Empty(state.Values("tcp_ports4"));
        Assert.Equal(["10.0.1.2 . 80"], state.Values("tcp_tasks4"));
    }

    [Fact]
    public void A_process_is_reached_through_the_relay_unless_it_listens_on_all_addresses()
    {
        WantedState state = State(Port(Web)).With(Process(2, Web));
        Assert.Equal(["8080"], state.Values("tcp_host4"));

        state.SetHost(Host((new(80, IsUdp: false), IPAddress.Any)));

        Assert.Equal(["80"], state.With().Values("tcp_host4"));
        Assert.Equal(["8080"], state.Values("tcp_host6"));
    }

    [Fact]
    public void A_process_that_listens_on_one_address_of_the_machine_is_reached_there()
    {
        WantedState state = State(Port(Web)).With(Process(2, Web));
        state.TakeChangedPorts();

        state.SetHost(Host((new(80, IsUdp: false), Sample.Path.Address)));

        Assert.Equal([Web], state.TakeChangedPorts());
        Assert.Equal([$"{Sample.Path.Address} . 80"], state.With().Values("tcp_tasks4"));
        Assert.Equal([new(Sample.Path.Address, 80)], new PortPlan(state.View, Web).RelayBackends);
    }

    [Fact]
    public void Text_from_other_nodes_and_link_names_never_reach_the_firewall()
    {
        const string attack = "1.2.3.4 }\nflush ruleset";
        EndpointEntry node = Node(1), service = Service(1, 0);
        node.Node.Addresses.Add([attack, "fe80::1%\nflush ruleset"]);
        node.Node.EdgeAddresses.Add(attack);
        service.Service.VirtualIps.Insert(0, attack);
        WantedState state = State(node, service);
        state.SetDataPath(Sample.Path with { Uplink = "a\";b" });

        string script = NftScript.Whole(state.With(Container(1, 2)).Objects);

        Assert.DoesNotContain("flush", script, StringComparison.Ordinal);
        Assert.Contains("\"a?;b\"", script, StringComparison.Ordinal);
    }

    [Fact]
    [Slow]
    public void After_any_history_the_changes_add_up_to_the_state_computed_from_scratch()
    {
        // Which backend has which slot depends on the history.
        static string[] Text(IEnumerable<KernelObject> objects) =>
        [
            .. objects.Select(o => o is Element e ? e with { Key = Regex.Replace(e.Key, @" \. \d+$", "") } : o)
                .Select(o => $"{o}").Order(StringComparer.Ordinal),
        ];
        foreach (int seed in Seeds.Take(30))
        {
            var history = new RandomHistory(seed);
            var kernel = new Dictionary<object, KernelObject>();
            for (int step = 0; step < 60; step++)
            {
                Changes changes = history.Step();
                changes.Removed.ForEach(o => Assert.True(kernel.Remove(o.Identity()), $"seed {seed}: {o} was not there"));
                changes.Added.ForEach(o => Assert.True(kernel.TryAdd(o.Identity(), o), $"seed {seed}: {o} was there"));
                Assert.True(
                    Text(history.FromScratch().Objects.All<KernelObject>()).SequenceEqual(Text(kernel.Values)),
                    $"seed {seed}, step {step}");
            }
        }
    }
}
