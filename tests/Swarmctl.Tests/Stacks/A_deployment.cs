using System.Text.Json;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Stacks;
using Swarmctl.Tests.Support;
using Action = Skep.V1.PlannedObject.Types.Action;
using State = Skep.V1.Deployment.Types.State;
using StepState = Skep.V1.DeploymentStep.Types.State;

namespace Swarmctl.Tests.Stacks;

public sealed class A_deployment : StackTest
{
    private const string NoChanges = "Plan for stack shop: no changes\n";

    [Fact]
    public async Task Has_a_plan_that_lists_changes_restarts_volumes_and_fit()
    {
        var fits = new WillFitResponse { WantedTasks = 1, FittingTasks = 1 };
        var image = new FieldChange { Field = "task.container.image", FileKey = "image", From = "nginx:1", To = "nginx:2" };
        var replicas = new FieldChange { Field = "replicated.replicas", From = "1", To = "3" };
        Stacks.Planned.Objects.Add(
        [
            Planned("network", Action.None, new() { Name = "shop_default" }),
            Planned("secret", Action.Create, new() { Name = "shop_token" }),
            Planned("service", Action.Run, new() { Name = "shop_migrate", Fit = fits }),
            Planned("service", Action.Update, new() { Name = "shop_web", Changes = { image }, ReplacesTasks = true, Fit = fits }),
            Planned("service", Action.Update, new()
            {
                Name = "shop_api",
                Changes = { replicas },
                Fit = new() { WantedTasks = 3, FittingTasks = 2, Reason = new() { Summary = "requires 8 GiB" } },
            }),
            Planned("service", Action.Keep, new() { Name = "shop_old" }),
        ]);
        Stacks.Planned.Volumes.Add(new PlannedVolume { Name = "shop_data", Services = { "shop_db" }, Nodes = { "node-2" }, Pinned = true });
        Stacks.Planned.Volumes.Add(new PlannedVolume { Name = "shop_logs", Services = { "shop_web" }, Pinned = true });

        Assert.Equal(
            """
            Plan for stack shop: 1 to create, 2 to update, 1 to run, 1 unchanged
              create  secret   shop_token
              run     service  shop_migrate
              update  service  shop_web (its tasks restart)
                        image: nginx:1 → nginx:2
              update  service  shop_api (no task restarts)
                        replicated.replicas: 1 → 3
              keep    service  shop_old (not in the file; --prune removes it)
            Volumes:
              shop_data (shop_db): on node-2
              shop_logs (shop_web): new; it stays on the node of its first task
            shop_api: 1 of 3 tasks does not fit: requires 8 GiB.

            """,
            (await RunAsync("plan")).Succeeds().Output);
        Assert.Equal(Stacks.Planned, MessageJson.Parser.Parse<StackPlan>((await RunAsync("plan --format json")).Succeeds().Output));
        Assert.Empty(Stacks.Deploys);
    }

    [Fact]
    public async Task Does_not_start_if_the_plan_has_errors_and_names_their_lines()
    {
        Stacks.Planned.Objects.Add(Planned("service", Action.Create, new()
        {
            Name = "shop_web",
            Warnings = { new SpecProblem { Message = "careful" } },
            Errors = { new SpecProblem { Field = "endpoint.ports[0].published_port", Message = "port 8080 is in use" } },
        }));

        Assert.Equal(
            new(255, "",
                "Warning: compose.yaml:2: service shop_web: careful\nError: compose.yaml:5: service shop_web: port 8080 is in use\n"
                + "Error: stack shop was not deployed, and nothing was changed\n"),
            await RunAsync("deploy"));
        Assert.Empty(Stacks.Deploys);
    }

    [Fact]
    public async Task Starts_with_the_fingerprint_of_the_printed_plan()
    {
        Stacks.OnDeploy = static () => At(State.Running, StepState.Waiting);

        Assert.Equal(
            NoChanges + "Deployment 4 of stack shop has started; to see its state: swarmctl stack why shop\n",
            (await RunAsync("deploy --prune --timeout 90s -d")).Succeeds().Output);

        DeployStackRequest sent = Assert.Single(Stacks.Deploys);
        Assert.Equal(("f1", true, 90), (sent.Fingerprint, sent.Prune, sent.Timeout.Seconds));
        Assert.Equal(Assert.Single(Stacks.Plans).Stack, sent.Stack);
    }

    [Fact]
    public async Task Prints_one_line_per_change_through_a_leader_change_and_then_the_ports()
    {
        Deployment stale = At(State.Succeeded, StepState.Done);
        stale.Number--;
        Passes(
            At(State.Running, StepState.Waiting, "waits for shop_db"), null, stale, At(State.Running, StepState.Applied, "0 of 1"),
            At(State.Running, StepState.Applied, "0 of 1"), At(State.Succeeded, StepState.Done));

        Assert.Equal(
            NoChanges + """
            shop_web: waits for shop_db
            shop_web: deploying: 0 of 1
            shop_web: done
            Stack shop is deployed.
            Published ports:
              shop_web  *:30001->80/tcp
              shop_web  127.0.0.1:9000->90/tcp (host mode)

            """,
            (await RunAsync("deploy")).Succeeds().Output);
    }

    [Fact]
    public async Task That_fails_makes_the_command_fail()
    {
        Deployment failed = At(State.Failed, StepState.Failed, "exit code 3");
        failed.Message = "shop_web: exit code 3";
        Passes(At(State.Running, StepState.Applied), failed);

        Assert.Equal(
            new(255, "", "Error: deployment 4 of stack shop failed: shop_web: exit code 3\nMore: swarmctl stack why shop\n"),
            await RunAsync("deploy -q"));
    }

    [Fact]
    public async Task Prints_one_JSON_object()
    {
        Passes(At(State.Running, StepState.Applied), At(State.Succeeded, StepState.Done));

        var json = JsonElement.Parse((await RunAsync("deploy --format json")).Succeeds().Output);

        Assert.Equal("f1", json.GetProperty("plan").GetProperty("fingerprint").GetString());
        Assert.Equal("SUCCEEDED", json.GetProperty("deployment").GetProperty("state").GetString());
        Assert.Equal(30001, json.GetProperty("services")[0].GetProperty("ports")[0].GetProperty("published_port").GetInt32());
    }

    [Fact]
    public async Task That_another_one_replaces_is_no_success()
    {
        Deployment next = At(State.Succeeded, StepState.Done);
        next.Number++;
        Passes(At(State.Running, StepState.Applied), next);

        (await RunAsync("deploy -q")).Fails(
            "deployment 4 of stack shop was replaced by deployment 5; to see its state: swarmctl stack why shop");
    }

    [Fact]
    public async Task Of_a_stack_that_is_removed_is_no_success()
    {
        Stacks.OnGet = static () => throw new RpcException(new(StatusCode.NotFound, "stack shop not found"));

        (await RunAsync("deploy -q")).Fails("stack shop was removed during its deployment");
    }

    [Fact]
    public async Task Has_an_unknown_state_if_the_managers_stay_unavailable()
    {
        Passes(At(State.Running, StepState.Applied), null);

        (await RunAsync("deploy -q")).Fails(
            "the state of the deployment is unknown: no leader. It continues as long as the managers have a leader; to check: "
            + "swarmctl stack why shop");
        Assert.True(Manager.Clock.GetUtcNow() - RedisCluster.Start >= DeploymentProgress.OutageTimeout);
    }

    [Fact]
    public async Task Whose_response_is_lost_may_have_started()
    {
        Stacks.OnDeploy = static () => throw new RpcException(new(StatusCode.Unavailable, "the leader changed"));

        (await RunAsync("deploy -q")).Fails("the leader changed. The deployment may have started; to check: swarmctl stack why shop");
    }

    [Theory]
    [InlineData("deploy")]
    [InlineData("plan")]
    [InlineData("ls")]
    [InlineData("why")]
    [InlineData("rm")]
    public async Task Needs_managers_that_support_stacks(string command)
    {
        Stacks.IsImplemented = false;

        (await RunAsync(command)).Fails(
            "this manager or its leader does not support stacks. If it runs Skep 0.2.0 or earlier, upgrade all managers "
            + "(swarmctl cluster upgrade); if it is Docker Swarm, use docker stack");
    }

    private static PlannedObject Planned(string kind, Action action, SpecPlan plan) => new() { Kind = kind, Action = action, Plan = plan };

    private static Deployment At(State state, StepState step, string message = "") => new()
    {
        Number = 4,
        State = state,
        StartedAt = Timestamp.FromDateTimeOffset(RedisCluster.Start),
        Steps = { new DeploymentStep { Service = "shop_web", State = step, Message = message } },
    };

    // The deployment has each state for 10 seconds, and keeps the last one. Null stands for managers without a leader.
    private void Passes(params Deployment?[] states)
    {
        int at = 0;
        var web = new ServiceRow
        {
            Name = "shop_web",
            Labels = { ["skep.ports"] = "127.0.0.1:9000:90" },
            Ports = { new PortConfig { PublishedPort = 30001, TargetPort = 80 } },
        };
        Stacks.OnDeploy = () => states[0];
        Stacks.OnGet = () =>
        {
            Manager.Clock.Advance(TimeSpan.FromSeconds(10));
            return states[Math.Min(++at, states.Length - 1)] is { } deployment
                ? new() { Deployment = deployment, Services = { web } }
                : throw new RpcException(new(StatusCode.Unavailable, "no leader"));
        };
    }
}
