using System.Text.Json;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Specs;
using Skep.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Stacks;

public sealed class Commands_on_a_deployed_stack : StackTest
{
    private const string Kept = "Volumes are kept. To delete them and their data: swarmctl volume rm shop_data\n";

    private static readonly Deployment Failed = new()
    {
        Number = 2,
        State = Deployment.Types.State.Failed,
        Message = "shop_db failed",
        EndedAt = Timestamp.FromDateTimeOffset(RedisCluster.Start.AddMinutes(-3)),
        Steps =
        {
            new DeploymentStep { Service = "shop_cache", State = DeploymentStep.Types.State.Done },
            new DeploymentStep { Service = "shop_db", State = DeploymentStep.Types.State.Failed, Message = "exit code 1" },
            new DeploymentStep { Service = "shop_web", State = DeploymentStep.Types.State.Skipped },
        },
    };

    private SwarmTask _database = new();

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        Manager.Control.AddNodes();
        AddService("shop", "web").Endpoint = new() { Ports = { new PortConfig { PublishedPort = 8080, TargetPort = 80 } } };
        _database = AddTask(AddService("shop", "db", "postgres:17"));
        AddTask(AddService("blog", "web"));
        Stacks.Removed.Removed.Add(new PlannedObject { Kind = "service", Plan = new() { Name = "shop_db" } });
        Stacks.Removed.Volumes.Add("shop_data");
        Manager.Volumes.Names.Add("shop_data");
        Manager.Volumes.AreInUse = () => _database.Status.State == TaskState.Running;
    }

    [Fact]
    public async Task List_stacks()
    {
        Stacks.Listed.Stacks.Add(new StackRow { Name = "shop", Services = 3, ReadyServices = 2, Deployment = Failed });

        Assert.Equal(
            """
            Name  Services  Ready  Last Deployment
            ----  --------  -----  ---------------
            shop  3         2      failed 3 minutes ago

            """,
            (await RunAsync("ls")).Succeeds().Output);
        Assert.Equal("shop\n", (await RunAsync("ls -q")).Succeeds().Output);
        Assert.Equal(3, JsonElement.Parse((await RunAsync("ls --format json")).Output)[0].GetProperty("services").GetInt32());
    }

    [Fact]
    public async Task List_its_services_and_tasks_with_any_manager()
    {
        Stacks.IsImplemented = false;

        Assert.Equal(
            [
                "ID           Name      Mode        Replicas  Image        Ports",
                "--           ----      ----        --------  -----        -----",
                "id-shop-db   shop_db   replicated  1/1       postgres:17",
                "id-shop-web  shop_web  replicated  0/1       nginx:1      *:8080->80/tcp",
                "",
            ],
            (await RunAsync("services")).Succeeds().Output.Split('\n').Select(static line => line.TrimEnd()));
        Assert.Equal("id-shop-web\n", (await RunAsync("services -q -f name=shop_w")).Succeeds().Output);
        Assert.Equal("task-shop_db\n", (await RunAsync("ps -q")).Succeeds().Output);
        Assert.Equal((await Manager.RunAsync("service", "ps", "blog_web")).Output, (await RunAsync("ps blog")).Succeeds().Output);
        (await RunAsync("ps wiki")).Fails("nothing found in stack: wiki");
    }

    [Theory]
    [InlineData("logs", "id-shop-db id-shop-web")]
    [InlineData("logs shop web", "id-shop-web")]
    [InlineData("logs shop shop_db db", "id-shop-db")]
    public async Task Show_the_logs_of_all_services_or_of_some(string command, string services)
    {
        (await RunAsync(command)).Succeeds();

        Assert.Equal(services.Split(' '), Manager.Logs.Asked!.Selector.ServiceIds);
    }

    [Fact]
    public async Task Show_no_logs_of_another_stack() =>
        (await RunAsync("logs shop blog_web")).Fails("stack shop has no service blog_web; swarmctl stack services shop lists them");

    [Fact]
    public async Task Explain_a_service_that_a_failed_rename_has_stopped()
    {
        var predecessor = new ServiceRow { Name = "shop_db", State = ServiceRow.Types.State.Stopped };
        predecessor.Labels[StackLabels.StoppedFor] = "shop_postgres";
        Manager.Why.Service = new() { Name = "shop_db", Converged = true, Reasons = { new Reason { Summary = "it was renamed" } } };
        Stacks.OnGet = () => new() { Deployment = Failed, Services = { predecessor } };

        Assert.Matches("(?s)^shop: 0 of 1 services are ready.*it was renamed", (await RunAsync("why")).Succeeds().Output);
    }

    [Fact]
    public async Task Explain_the_deployment_and_the_services_that_are_not_ready()
    {
        Stacks.OnGet = static () => new()
        {
            Deployment = Failed,
            Services =
                { new ServiceRow { State = ServiceRow.Types.State.Failing }, new ServiceRow { State = ServiceRow.Types.State.Running } },
        };
        Manager.Why.Service = new()
        {
            Name = "shop_db",
            Mode = "replicated",
            WantedTasks = 1,
            Reasons = { new Reason { Summary = "exits with code 1", Output = { "no password" } } },
        };

        Assert.Equal(
            """
            shop: 1 of 2 services are ready
            Deployment 2 failed 3 minutes ago: shop_db failed
              shop_db: failed: exit code 1
              shop_web: skipped

            shop_db (replicated): 0 of 1 tasks running
              exits with code 1
                | no password

            """,
            (await RunAsync("why")).Succeeds().Output);
        var json = JsonElement.Parse((await RunAsync("why --format json")).Output);
        Assert.Equal("shop_db", Assert.Single(json.GetProperty("explanations").EnumerateArray()).GetProperty("name").GetString());
    }

    [Fact]
    public async Task Remove_it_and_keep_its_volumes()
    {
        Assert.Equal("Removed service shop_db\n" + Kept, (await RunAsync("rm")).Succeeds().Output);
        Assert.Equal(["shop"], Stacks.Removals);
        Assert.Equal(["shop_data"], Manager.Volumes.Names);
    }

    [Fact]
    public async Task Delete_its_volumes_on_request_after_the_tasks_have_stopped()
    {
        EachSecond(second => _database.Status.State = second < 3 ? TaskState.Running : TaskState.Shutdown);

        Assert.Equal("Removed service shop_db\nRemoved volume shop_data\n", (await RunAsync("rm --volumes")).Succeeds().Output);
        Assert.Empty(Manager.Volumes.Names);
    }

    [Fact]
    public async Task Keep_the_volumes_of_a_task_that_does_not_stop()
    {
        EachSecond(static _ => { });

        Assert.Equal(
            new(255, "Removed service shop_db\n" + Kept, "Error: stack shop was removed, but task shop_db.1 has not stopped after 5s\n"),
            await RunAsync("rm --volumes --timeout 5s"));
    }

    [Fact]
    public async Task Fail_to_delete_the_volumes_of_a_stack_whose_services_are_gone()
    {
        Stacks.Removed.Volumes.Clear();
        Stacks.Removed.LeftVolumes.Add("gone_data");

        CommandResult result = await RunAsync("rm --volumes gone");

        Assert.Equal(255, result.ExitCode);
        Assert.EndsWith("swarmctl volume rm gone_data\n", result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Do_not_call_a_volume_kept_whose_deletion_has_failed()
    {
        _database.Status.State = TaskState.Shutdown;
        Manager.Volumes.AreInUse = static () => true;

        Assert.EndsWith(
            "not deleted, or only on some nodes. To delete the rest: swarmctl volume rm shop_data\n",
            (await RunAsync("rm --volumes")).Output,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Name_a_task_that_is_slow_to_stop()
    {
        EachSecond(second => _database.Status.State = second < 20 ? TaskState.Running : TaskState.Shutdown);

        Assert.Contains("task shop_db.1 has not stopped yet", (await RunAsync("rm --volumes")).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Name_a_volume_that_the_managers_cannot_delete()
    {
        _database.Status.State = TaskState.Shutdown;
        Stacks.Removed.Volumes.Add("shop_cache");

        CommandResult result = await RunAsync("rm --volumes --format json shop");

        JsonElement removal = Assert.Single(JsonElement.Parse(result.Output).EnumerateArray());
        Assert.Equal("""["shop_data"] ["shop_cache"]""", $"{removal.GetProperty("deleted_volumes")} {removal.GetProperty("kept_volumes")}");
        Assert.Contains("run docker volume rm shop_cache on the nodes", result.Errors, StringComparison.Ordinal);
        Assert.Equal("Removed service shop_db\n", (await RunAsync("rm --volumes shop")).Output);
    }

    private void EachSecond(Action<int> act)
    {
        int second = 0;
        Manager.Control.OnListTasks = () =>
        {
            act(++second);
            Manager.Clock.Advance(TimeSpan.FromSeconds(1));
        };
    }
}
