using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Time.Testing;
using Skep.Specs;
using Skep.TestObjects;

namespace Skep.EngineApi.Tests;

public sealed class Other_objects_of_the_cluster : TestApi
{
    // Each wait of the manager for stopping tasks times out at once.
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow) { AutoAdvanceAmount = TimeSpan.FromMinutes(1) };

    protected override TimeProvider ManagerTime => _time;

    [Theory]
    [InlineData("secrets", null)]
    [InlineData("configs", "Pz8/")]
    public async Task Include_files_of_which_only_the_labels_change(string kind, string? shown)
    {
        Assert.Equal(201, (await PostAsync($"/{kind}/create", """{"Name":"pw","Data":"Pz8_"}""")).Status);

        Reply labeled = await UpdateAsync($"/{kind}/pw", static spec => spec["Labels"]!["a"] = "b");
        Reply changed = await UpdateAsync($"/{kind}/pw", static spec => spec["Data"] = "eA==");

        Assert.Equal((200, (400, "only updates to Labels are allowed")), (labeled.Status, changed.Error));
        Assert.Equal(shown, (string?)(await GetAsync($"/{kind}?{Filter("""{"label":["a=b"]}""")}")).Json[0]!["Spec"]!["Data"]);
        Assert.Equal((204, 404), ((await SendAsync("DELETE", $"/{kind}/pw")).Status, (await GetAsync($"/{kind}/pw")).Status));
    }

    [Fact]
    public async Task Include_nodes_whose_update_needs_a_role()
    {
        await AddAsync(A.Node("node2").With(static n => n.Spec.Membership = NodeSpec.Types.Membership.Accepted));

        Reply drained = await UpdateAsync("/nodes/host-node2", static spec => spec["Availability"] = "drain");
        Reply partial = await UpdateAsync($"/nodes/{Self}", static spec => spec["Role"] = null);

        Assert.Equal((200, (400, "invalid Role: expected one of worker, manager, not ''")), (drained.Status, partial.Error));
        Reply workers = await GetAsync($"/nodes?{Filter("""{"role":["worker"],"membership":["accepted"]}""")}");
        Assert.Equal(["drain"], workers.Each("Spec.Availability"));
        Assert.Equal(400, (await SendAsync("DELETE", "/nodes/node2")).Status);
        Assert.Equal(200, (await SendAsync("DELETE", "/nodes/node2?force=1")).Status);
    }

    [Fact]
    public async Task Include_the_swarm_whose_update_changes_only_what_it_names()
    {
        Cluster before = Stored<Cluster>("default");

        await PostAsync(
            $"/swarm/update?version={before.Meta.Version.Index}&rotateWorkerToken=true&rotateManagerToken=false",
            """{"EncryptionConfig":{"AutoLockManagers":true}}""");

        ClusterSpec expected = before.Spec.Clone();
        expected.EncryptionConfig = new() { AutoLockManagers = true };
        JsonNode tokens = (await GetAsync("/swarm")).Json["JoinTokens"]!;
        Assert.Equal(expected, Stored<Cluster>("default").Spec);
        Assert.Equal(before.RootCa.JoinTokens.Manager, $"{tokens["Manager"]}");
        Assert.NotEqual(before.RootCa.JoinTokens.Worker, $"{tokens["Worker"]}");
        Assert.Equal(
            Identity.Tokens.UnlockKey.Format(Stored<Cluster>("default").UnlockKeys[0].Key.Span),
            $"{(await GetAsync("/swarm/unlockkey")).Json["UnlockKey"]}");
    }

    [Fact]
    public async Task Rotate_the_root_CA_only_after_a_finalized_upgrade() => Assert.Contains(
        "finalize-upgrade", (await UpdateAsync("/swarm", static spec => spec["CAConfig"]!["ForceRotate"] = 1)).Text);

    [Fact]
    public async Task Include_networks_beside_those_of_the_engine_without_the_agents_bridges()
    {
        Annotations host = new() { Name = "host", Labels = { [EngineNetworks.PredefinedLabel] = "true" } };
        await AddAsync(new Network { Id = "id1", Spec = new() { Annotations = host } });
        await PostAsync("/networks/create", """{"Name":"front","Driver":"overlay","IPAM":{"Config":[{"Subnet":"10.9.0.0/24"}]}}""");
        Engine.Respond("/v1.41/networks", """[{"Name":"host","Labels":null},{"Name":"sk-b1001","Labels":{"io.skep.network.id":"x"}}]""");
        Engine.Respond("/v1.41/networks/host", """{"Scope":"local"}""");

        Assert.Equal(["front", "host"], (await GetAsync("/networks")).Each("Name"));
        Assert.Equal(["front"], (await GetAsync($"/networks?{Filter("""{"scope":["swarm"],"name":["^fro"]}""")}")).Each("Name"));
        Assert.Equal("10.9.0.0/24", $"{(await GetAsync("/networks/front")).Json["IPAM"]!["Config"]![0]!["Subnet"]}");
        Assert.Equal("local", $"{(await GetAsync("/v1.47/networks/host")).Json["Scope"]}");
        Assert.Equal("id1", $"{(await GetAsync("/networks/host?scope=swarm")).Json["Id"]}");
        Assert.Equal((404, "network back not found"), (await GetAsync("/networks/back")).Error);
        Assert.Equal(
            (409, "network with name front already exists"),
            (await PostAsync("/networks/create", """{"Name":"front","Driver":"overlay"}""")).Error);
        Assert.Equal(501, (await PostAsync("/networks/front/connect", "{}")).Status);
    }

    [Fact]
    public async Task Include_a_network_that_is_removed_once_its_tasks_have_stopped_however_long_that_takes()
    {
        await AddAsync(A.Overlay("front"));
        await AddAsync(A.Task("t1", "removed", Self, TaskState.Running).AttachedTo(A.Overlay("front")));
        DateTimeOffset start = _time.GetUtcNow();

        Task<Reply> removal = SendAsync("DELETE", "/networks/front");

        // Each of the manager's attempts advances the clock twice, and each pass of this loop once.
        for (int reads = 1; _time.GetUtcNow() - start < _time.AutoAdvanceAmount * (reads + 4) && !removal.IsCompleted; reads++)
        {
            await GetAsync("/nodes");
        }
        await Store.UpdateAsync(static tx => tx.Remove<SwarmTask>("t1"));

        Assert.Equal(204, (await removal).Status);
    }
}
