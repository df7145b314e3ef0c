using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Listing;
using Skep.Manager.Tests.Control;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Tests.Support;
using Skep.Manager.Why;
using Skep.TestObjects;
using Skep.V1;

namespace Skep.Manager.Tests.Listing;

/// <summary>The manager searches, sorts and pages, and puts trouble first.</summary>
public sealed class Lists_of_the_cluster : WatchedCluster
{
    [Fact]
    public async Task Services_in_trouble_come_first_with_their_reason()
    {
        Reject("bad");
        Deploy(Scale(0), "a");
        Deploy(id: "b");
        Deploy(Reserve(3), "c");
        Deploy(LittleManager.Image("bad"), "d");
        Cluster.Create(id: "e");

        ServiceRows list = await Rows.Services(new(), null!);

        Assert.Equal(
            ["d Failing 0/3", "c Waiting 2/3", "e Starting 0/3", "a Stopped 0/0", "b Running 3/3"],
            list.Rows.Select(r => $"{r.Name} {r.State} {r.RunningTasks}/{r.WantedTasks}"));
        Assert.Contains("rejected it", list.Rows[0].Reason.Summary, StringComparison.Ordinal);
        Assert.Equal("requires 3 GiB of memory; the most available on any node is 1 GiB of 4 GiB (n1)", list.Rows[1].Reason.Summary);
        Assert.Equal((5u, 3u), (list.Total, list.Troubled));
        Assert.Equal(list.Rows.Take(3), (await Rows.Services(new() { OnlyTroubled = true }, null!)).Rows);
    }

    [Theory]
    [InlineData("", 1, 1, "b", 3)]
    [InlineData("TEAM=shop", 0, 0, "ac", 2)]
    [InlineData(" shop  nginx ", 0, 0, "c", 1)]
    [InlineData("", uint.MaxValue, 500, "", 3)]
    public async Task A_page_has_the_rows_with_all_words_of_the_search(string search, uint offset, uint limit, string names, uint total)
    {
        Deploy(Team("shop") + LittleManager.Image("nginx"), "c");
        Deploy(id: "b");
        Deploy(Team("shop"), "a");
        ServiceRows list = await Rows.Services(new() { Search = search, Offset = offset, Limit = limit }, null!);
        Assert.Equal((names, total), (string.Concat(list.Rows.Select(r => r.Name)), list.Total));
    }

    [Fact]
    public async Task A_request_beyond_a_limit_is_refused()
    {
        static Task Refused(string words, Func<Task> call) => ControlCluster.RefusedAbout(StatusCode.InvalidArgument, words, call);
        await Refused("at most 500 rows", () => Rows.Nodes(new() { Limit = 501 }, null!));
        await Refused("at most 256", () => Rows.Secrets(new() { Search = new('x', 257) }, null!));
        await Refused("KEY=VALUE", () => Rows.Services(new() { AnyLabel = { "" } }, null!));
        await Refused("at most 100", () => Rows.History(new() { AnyLabel = { Enumerable.Repeat("a=b", 101) } }, null!));
        await Refused("service_id, node_id, task_id or stack", () => Rows.Tasks(new(), null!));
    }

    [Fact]
    public async Task Tasks_stay_together_by_slot_with_those_that_have_ended()
    {
        Cluster.FateOf = t => t.Slot == 2 ? new(FateKind.Fails, TimeSpan.FromSeconds(1)) : Fate.Runs;
        Deploy(s => s.Task.Restart.Delay = LittleManager.Seconds(60));

        TaskRows list = await Rows.Tasks(new() { ServiceId = "web" }, null!);

        Assert.Equal(["web.2 Backoff", "web.2 Failed", "web.1 ", "web.3 "], list.Rows.Select(r => $"{r.Name} {r.Reason?.Kind}"));
        Assert.True(list.Rows[1].Ended && list.Rows[1].CreatedAt < list.Rows[1].Since);
        Assert.Equal(3u, (await Rows.Tasks(new() { ServiceId = "web", WithoutEnded = true }, null!)).Total);
        Assert.Equal(list.Rows.Count(r => r.NodeName == "n1"), (await Rows.Tasks(new() { NodeId = "n1" }, null!)).Rows.Count);
    }

    [Fact]
    public async Task Nodes_in_trouble_come_first_and_only_ready_ones_count_for_the_totals()
    {
        Deploy(Scale(4) + Reserve(1));
        Cluster.Write(tx => tx.Create(A.Node("n3").With(n => n.Status.State = NodeStatus.Types.State.Down)));
        using var call = Call.From("n2");
        await Health.Report(new() { Findings = { new CheckFinding { Name = "disk" } } }, call);

        NodeRows list = await Rows.Nodes(new(), null!);

        Assert.Equal(
            [("host-n3", 0u, 0, 0), ("n2", 2u, 2 * A.GiB, 1), ("n1", 2u, 2 * A.GiB, 0)],
            list.Rows.Select(r => (r.Name, r.Tasks, r.Reserved.MemoryBytes, r.Findings.Count)));
        ClusterTotals totals = list.Cluster;
        Assert.Equal((2u, 8 * A.GiB, 4 * A.GiB), (totals.NodesReady, totals.Capacity.MemoryBytes, totals.Reserved.MemoryBytes));
        Assert.Equal("n3", Assert.Single((await Rows.Nodes(new() { Search = "down" }, null!)).Rows).Id);
    }

    [Fact]
    public async Task Secrets_configs_and_networks_name_the_services_that_use_them()
    {
        DeployTwoTeams();
        UsedBy[] users =
        [
            (await Rows.Secrets(new() { Search = "shop" }, null!)).Rows.Single().UsedBy,
            (await Rows.Configs(new() { Search = "shop" }, null!)).Rows.Single().UsedBy,
            (await Rows.Networks(new() { Search = "shop" }, null!)).Rows.Single().UsedBy,
        ];
        Assert.All(users, u => Assert.Equal(["bank", "shop"], u.Services.Select(s => s.Name)));
    }

    [Fact]
    public async Task Nothing_without_one_of_the_labels_shows_up()
    {
        DeployTwoTeams();
        string[] labels = ["team=shop", "tier=bank"];
        object[] answers =
        [
            await Rows.Services(new() { AnyLabel = { labels } }, null!),
            await Rows.Tasks(new() { AnyLabel = { labels }, NodeId = "n1" }, null!),
            await Rows.Secrets(new() { AnyLabel = { labels } }, null!),
            await Rows.Configs(new() { AnyLabel = { labels } }, null!),
            await Rows.Networks(new() { AnyLabel = { labels } }, null!),
            await Rows.History(new() { AnyLabel = { labels } }, null!),
        ];
        Assert.All(answers, a => Assert.Contains("shop", a.ToString(), StringComparison.Ordinal));
        Assert.All(answers, a => Assert.DoesNotContain("bank", a.ToString(), StringComparison.Ordinal));

        Cluster.Update(Team("bank"), "shop");
        Assert.Equal(0u, (await Rows.Tasks(new() { AnyLabel = { labels }, ServiceId = "shop" }, null!)).Total);
        Assert.Equal(0u, (await Rows.History(new() { AnyLabel = { labels } }, null!)).Total);
    }

    [Fact]
    public async Task Sums_that_are_kept_between_calls_equal_fresh_ones()
    {
        Reject("bad");
        Deploy(Reserve(1));
        Deploy(Constrain("node.id==n3") + (s => s.Global = new()), "agent");
        Random random = Cluster.Random;
        Action[] changes =
        [
            () => Cluster.Update(Scale((ulong)random.Next(12))),
            () => Cluster.Update(LittleManager.Image(random.Next(2) == 0 ? "bad" : "good")),
            () => Cluster.Set("n1", (NodeSpec.Types.Availability)random.Next(3)),
            () => Cluster.Set("n2", random.Next(2) == 0 ? NodeStatus.Types.State.Down : NodeStatus.Types.State.Ready),
            () => Cluster.Write(tx => tx.Create(A.Node($"n{tx.Count<Node>() + 1}", A.GiB))),
        ];
        for (int step = 0; step < 100; step++)
        {
            changes[random.Next(changes.Length)]();
            Cluster.Run(random.NextDouble());
            await CommitAsync(step == 50 ? 2500 : 0); // more than the store keeps
            (WhyExplainer explainer, ListsService rows) = StartManager();
            Assert.Equal(await rows.Services(new(), null!), await Rows.Services(new(), null!));
            Assert.Equal(await rows.Nodes(new(), null!), await Rows.Nodes(new(), null!));
            Assert.Equal(await explainer.ClusterStatus(new(), null!), await Explainer.ClusterStatus(new(), null!));
        }
    }

    // Each team has a service, a secret, a config and a network. Both services use those of the shop.
    private void DeployTwoTeams()
    {
        foreach (string team in (string[])["shop", "bank"])
        {
            var annotations = new Annotations { Name = team, Labels = { ["team"] = team } };
            Cluster.Write(tx =>
            {
                tx.Create(new Secret { Id = $"s-{team}", Spec = new() { Annotations = annotations } });
                tx.Create(new Config { Id = $"c-{team}", Spec = new() { Annotations = annotations } });
                tx.Create(new Network { Id = $"n-{team}", Spec = new() { Annotations = annotations } });
            });
            Deploy(Team(team) + UseTheShops, team);
        }
    }

    private static void UseTheShops(ServiceSpec spec)
    {
        spec.Task.Container.Secrets.Add(new SecretReference { SecretId = "s-shop" });
        spec.Task.Container.Configs.Add(new ConfigReference { ConfigId = "c-shop" });
        spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = "n-shop" });
    }
}
