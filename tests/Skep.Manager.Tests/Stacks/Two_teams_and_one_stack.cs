using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Scheduling;
using Skep.Manager.Stacks;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Stacks;

/// <summary>
/// Team a is the first in the stack "shop". Each team deploys a service with its own name, and a request has the labels that
/// authorization gives it.
/// </summary>
public sealed class Two_teams_and_one_stack
{
    private static readonly StoredKind<StackHistory> HistoryOf030 = new("skep.stack-history.v1", StackHistory.Parser);

    private readonly StackCluster _cluster = new();

    [Fact]
    public void Of_two_first_deployments_that_were_both_authorized_the_second_is_refused()
    {
        _cluster.Start(Request("a"));
        AssertRefused(Request("b"));

        _cluster.Finish();
        AssertRefused(Request("b"));
        Assert.Equal(["shop_a"], _cluster.Names<Service>());
    }

    [Fact]
    public async Task A_first_deployment_does_not_start_if_another_team_has_added_a_service_since_its_plan()
    {
        var fleet = new SharedFleet();
        fleet.Set(_cluster.Store.Read(SchedulerCore.From).Fleet);
        PlannedDeployment planned = StackPlanner.Plan(
            _cluster.Store, fleet, _cluster.Why.Digest.Snapshot(), Request("b"), restored: null, TestContext.Current.CancellationToken);
        _cluster.Manager.Write(static tx => tx.Create(new Service { Id = "first", Spec = ServiceOf("a", "").Spec }));

        RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => DeploymentWriter.WriteAsync(_cluster.Store, planned));

        Assert.Contains("another team has taken the stack's name", refusal.Status.Detail);
        Assert.Null(_cluster.Stored());
    }

    [Fact]
    public void The_first_deployment_warns_about_a_service_that_was_put_into_the_stack_before()
    {
        _cluster.Manager.Write(static tx => tx.Create(new Service { Id = "planted", Spec = ServiceOf("b", "").Spec }));

        SpecProblem warning = Assert.Single(_cluster.Plan(Request("a").Stack).Warnings);

        Assert.StartsWith("stack shop already has 1 other service (shop_b), whose operators share", warning.Message);
        Assert.Empty(_cluster.Plan(Request("a").Stack, prune: true).Warnings);
    }

    [Fact]
    public void A_stack_without_services_stays_with_the_team_of_its_network()
    {
        DeployStackRequest request = Request("a");
        request.Stack.WithNetwork().Networks[0].Annotations.Labels["team"] = "a";
        Deploy(request);
        RemoveService("a");
        _cluster.Manager.Run(30);

        AssertRefused(Request("b"));
        Assert.Equal([1UL], Numbers("team=a"));
        Deploy(request);
    }

    [Fact]
    public void A_name_that_has_become_free_comes_without_the_earlier_history()
    {
        Deploy(Request("a", "hash-1"));
        Deploy(Request("a", "hash-2"));
        RemoveService("a");
        _cluster.Manager.Run(30);

        Deploy(Request("b"));

        Assert.Equal([1UL], Numbers());
        Assert.DoesNotContain("hash", History().ToString());
    }

    [Fact]
    public void Each_team_of_a_shared_stack_sees_its_own_deployments()
    {
        DeployInTurns();

        Assert.Equal([2UL, 1], Numbers("team=a"));
        Assert.Equal([4UL, 3], Numbers("team=b"));
        Assert.Contains("hash-2", History("team=a").ToString());
        Assert.DoesNotContain("hash", History("team=b").ToString());
        Assert.Equal([4UL, 3, 2, 1], Numbers());
        Assert.Equal([4UL, 3, 2, 1], Numbers($"{StackLabels.Namespace}=shop"));
        Assert.Equal(StatusCode.NotFound, Assert.Throws<RpcException>(() => History("team=c")).StatusCode);
    }

    [Fact]
    public void A_team_keeps_the_deployments_that_changed_nothing_and_those_of_removed_services()
    {
        DeployInTurns();
        Deploy(Request("a", "hash-2"));
        Deploy(Request("b"));
        RemoveService("a");

        Assert.Equal([5UL, 2, 1], Numbers("team=a"));
    }

    [Fact]
    public void A_history_that_0_3_0_has_stored_is_filtered_by_the_services_that_it_changed()
    {
        DeployInTurns();
        StoreHistoryAs030();

        Assert.Equal([2UL, 1], Numbers("team=a"));
        Assert.Equal([4UL, 3], Numbers("team=b"));
        Assert.Contains("hash-2", History("team=a").ToString());
        Assert.DoesNotContain("hash", History("team=b").ToString());
        Assert.Equal([4UL, 3, 2, 1], Numbers($"{StackLabels.Namespace}=shop"));
    }

    [Fact]
    public void Of_a_joint_deployment_that_0_3_0_has_stored_a_team_sees_only_its_own_changes()
    {
        _cluster.Succeed(Shop.Of(ServiceOf("a", "hash-1"), ServiceOf("b", "")));
        _cluster.Deploy(Shop.Of(ServiceOf("a", "hash-2").With(static s => s.Task.Container.Image = "crash"), ServiceOf("b", "x")));
        Deploy(Request("b"));
        StoreHistoryAs030();

        Assert.Equal([3UL, 2, 1], Numbers("team=b"));
        Assert.DoesNotContain("shop_a", History("team=b").ToString());
    }

    [Fact]
    public void Taking_the_name_of_a_removed_service_does_not_open_what_0_3_0_has_stored_about_it()
    {
        DeployInTurns();
        RemoveService("a");
        DeployStackRequest request = Request("b");
        request.Stack.Services[0].Spec.Annotations.Name = "shop_a";
        Deploy(request);
        StoreHistoryAs030();

        Assert.Equal([5UL, 4, 3], Numbers("team=b"));
    }

    [Fact]
    public void The_first_team_replaces_a_waiting_deployment_of_a_later_one_but_not_the_reverse()
    {
        DeployInTurns();
        _cluster.Start(Unplaceable(Request("b")));
        _cluster.Manager.Run(60);

        Assert.NotNull(_cluster.Start(Unplaceable(Request("a"))).Deployment);

        Assert.Contains("in progress in stack shop", Assert.Single(_cluster.Start(Request("b")).Plan.AllErrors()));
    }

    [Fact]
    public void No_team_replaces_an_administrators_deployment_of_other_services()
    {
        DeployInTurns();
        _cluster.Start(Unplaceable(Request("b")).Stack);

        Assert.Contains("in progress in stack shop", Assert.Single(_cluster.Start(Request("a")).Plan.AllErrors()));
    }

    [Fact]
    public void An_administrator_ends_the_sharing_by_removing_the_other_teams_objects()
    {
        DeployInTurns();

        RemoveService("b");

        AssertRefused(Request("b"));
        Deploy(Request("a"));
        Assert.Equal([5UL, 2, 1], Numbers("team=a"));
    }

    private static StackService ServiceOf(string team, string note) => Shop.Service(team).With(spec =>
    {
        spec.Annotations.Labels["team"] = team;
        spec.Annotations.Labels["note"] = note;
    });

    private static DeployStackRequest Request(string team, string note = "") =>
        new() { Stack = Shop.Of(ServiceOf(team, note)), AnyLabel = { $"team={team}" } };

    private static DeployStackRequest Unplaceable(DeployStackRequest request)
    {
        request.Stack.Services[0].Spec.Task.Placement = new() { Constraints = { "node.id==absent" } };
        return request;
    }

    // Team a makes the deployments 1 and 2. An administrator lets team b in with 3, and that team makes 4.
    private void DeployInTurns()
    {
        Deploy(Request("a", "hash-1"));
        Deploy(Request("a", "hash-2"));
        _cluster.Succeed(Request("b").Stack);
        Deploy(Request("b", "changed"));
    }

    private void Deploy(DeployStackRequest request)
    {
        Assert.Empty(_cluster.Start(request).Plan.AllErrors());
        Assert.Equal(Deployment.Types.State.Succeeded, _cluster.Finish().State);
        _cluster.Manager.Run(1);
    }

    private void AssertRefused(DeployStackRequest request)
    {
        DeployStackResponse response = _cluster.Start(request);
        SpecProblem error = Assert.Single(response.Plan.Errors);
        Assert.Null(response.Deployment);
        Assert.StartsWith("stack shop belongs to another team: choose another name", error.Message);
        Assert.Equal((uint)StatusCode.PermissionDenied, error.Code);
        Assert.Equal(error, Assert.Single(_cluster.Plan(request).Errors));
        Assert.DoesNotContain("shop_a", response.ToString());
    }

    private void RemoveService(string name)
    {
        string id = _cluster.Service(name)!.Id;
        _cluster.Manager.Write(tx => tx.Remove<Service>(id));
    }

    // 0.3.0 reads the record with its own message, and writes only the deployments back.
    private void StoreHistoryAs030() => _cluster.Manager.Write(static tx =>
    {
        string key = StoredDeployments.KeyOf(Shop.Name);
        HistoryOf030.Put(tx, key, new() { Deployments = { HistoryOf030.Find(tx, key)!.Deployments } });
    });

    private StackHistory History(params string[] anyLabel) =>
        _cluster.Stacks.History(new() { Name = Shop.Name, AnyLabel = { anyLabel } }, StackCluster.Call).GetAwaiter().GetResult();

    private ulong[] Numbers(params string[] anyLabel) => [.. History(anyLabel).Deployments.Select(static d => d.Number)];
}
