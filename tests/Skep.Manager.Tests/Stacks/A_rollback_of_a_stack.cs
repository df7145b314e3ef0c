using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;
using State = Skep.V1.Deployment.Types.State;

namespace Skep.Manager.Tests.Stacks;

public sealed class A_rollback_of_a_stack
{
    private const string KeptKind = "skep.deployment-source.v1";

    private readonly StackCluster _c = new();

    public A_rollback_of_a_stack() => _c.Manager.Write(FinalizedRelease.Write);

    private StackHistory History => _c.Stacks.History(new() { Name = Shop.Name }, StackCluster.Call).Result;

    [Fact]
    public void Restores_the_services_and_secrets_but_runs_no_job_and_says_so()
    {
        _c.Succeed(Shop.Usual().WithSecret("old"));
        _c.Succeed(Shop.Usual(web: "web:2", migrate: "migrate:2").WithSecret("new"));
        ulong runs = _c.RunsOf("migrate");
        string[] database = _c.TaskIds("db");
        _c.ChangeLeader();

        StackPlan plan = RollBack(History.RollbackTarget, prune: true);

        ContainerSpec web = _c.Service("web")!.Spec.Task.Container;
        Assert.Equal(("web:1", "shop_key"), (web.Image, web.Secrets[0].SecretName));
        Assert.Equal((runs, "migrate:2"), (_c.RunsOf("migrate"), _c.Service("migrate")!.Spec.Task.Container.Image));
        Assert.Equal(database, _c.TaskIds("db"));
        Assert.Collection(
            plan.Warnings,
            static w => Assert.StartsWith("data is not rolled back", w.Message, StringComparison.Ordinal),
            static w => Assert.EndsWith("keep their present specs: shop_migrate", w.Message, StringComparison.Ordinal));
        Assert.Equal(1UL, History.Deployments[0].RollbackOf);
    }

    [Fact]
    public async Task Succeeds_after_a_failed_migration_without_running_it_again_or_advising_that()
    {
        _c.Succeed(Shop.Usual());
        Assert.Equal(State.Failed, _c.Deploy(Shop.Usual(web: "web:2", migrate: "crash", db: "db:2")).State);
        ulong runs = _c.RunsOf("migrate");

        RollBack(History.RollbackTarget);

        Assert.Equal((runs, "db:1"), (_c.RunsOf("migrate"), _c.Service("db")!.Spec.Task.Container.Image));
        ServiceExplanation why = (await _c.Why.WhyService(new() { Service = "shop_migrate" }, StackCluster.Call)).Service;
        Assert.DoesNotContain("--force", why.ToString(), StringComparison.Ordinal);
        Assert.Contains("swarmctl service rm shop_migrate", why.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Is_refused_while_a_migration_runs()
    {
        _c.Succeed(Shop.Usual());
        _c.Start(Shop.Usual(web: "web:2", migrate: "migrate:2"));
        _c.Manager.RunUntil(() => _c.RunsOf("migrate") == 2, "the migration starts");

        Assert.StartsWith("the job shop_migrate has not ended", Assert.Single(_c.Plan(Request(1)).AllErrors()), StringComparison.Ordinal);
    }

    [Fact]
    public void Leaves_a_host_directory_on_the_node_that_it_was_moved_to()
    {
        StackSpec kept = Shop.Of(Shop.Service("db").With(static spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = "n1"));

        Assert.DoesNotContain(SkepLabels.BindNode.Name, StackRollback.SpecOf(kept).Services[0].Spec.Annotations.Labels.Keys);
    }

    [Fact]
    public void Is_refused_if_the_data_of_a_project_directory_has_moved()
    {
        var bound =
            new ProjectDirectory { Volume = "shop_data", Kind = ProjectDirectory.Types.Kind.Bind, Path = "/srv/data", NodeId = "n1" };
        _c.Succeed(new(Shop.Usual()) { Directories = { bound } });
        _c.Succeed(new(Shop.Usual()) { Directories = { new ProjectDirectory { Volume = "shop_data", IsChosen = true } } });

        Assert.Contains("has moved since deployment 1", Assert.Single(_c.Plan(Request(1)).AllErrors()), StringComparison.Ordinal);
    }

    [Fact]
    public void Does_not_retry_a_deployment_that_had_failed()
    {
        Array.ForEach(["web:1", "crash", "web:3"], image => _c.Deploy(Shop.Of(Shop.Service("web", image))));
        _c.Start(Request(2));

        Assert.Equal((State.Failed, 3UL), (_c.Finish().State, History.RollbackTarget));
    }

    [Fact]
    public void Keeps_the_order_that_led_through_a_job()
    {
        _c.Succeed(Shop.Usual());
        _c.Succeed(Shop.Usual(web: "web:2", db: "db:2"));

        Deployment started = _c.Start(Request(1)).Deployment;

        Assert.Equal("waits for shop_db to be healthy", started.Step("web").Message);
    }

    [Fact]
    public void Skips_deployments_that_failed_or_changed_nothing_and_goes_further_back_each_time()
    {
        Array.ForEach(["web:1", "web:2", "crash", "web:3", "web:3"], image => _c.Deploy(Shop.Of(Shop.Service("web", image))));

        RollBack(History.RollbackTarget);
        Assert.Equal("web:2", _c.Service("web")!.Spec.Task.Container.Image);
        RollBack(History.RollbackTarget);
        Assert.Equal("web:1", _c.Service("web")!.Spec.Task.Container.Image);
        Assert.Equal(0UL, History.RollbackTarget);
    }

    [Fact]
    public void Returns_to_the_digest_that_was_deployed_even_if_the_request_had_only_its_tag()
    {
        static string Pinned(char digit) => $"web:1@sha256:{new string(digit, 64)}";
        Array.ForEach([Pinned('a'), "web:1", Pinned('b')], image => _c.Succeed(Shop.Of(Shop.Service("web", image))));

        RollBack(2);

        Assert.Equal(Pinned('a'), _c.Service("web")!.Spec.Task.Container.Image);
    }

    [Fact]
    public void Has_the_files_of_the_deployment_that_it_returns_to()
    {
        Deploy(Shop.Usual(), SourceOf("first"));
        Deploy(Shop.Usual(web: "web:2", migrate: "migrate:2"), SourceOf("second"));
        Assert.Empty(Kept(0).ChangedJobs);

        RollBack(1);

        Assert.Equal(["shop_migrate"], Kept(0).ChangedJobs);
        Assert.Equal((SourceOf("first"), SourceOf("second")), (Source(0), Source(2)));
    }

    [Fact]
    public void Reaches_only_the_last_ten_deployments_and_none_of_a_removed_stack()
    {
        foreach (int version in Enumerable.Range(1, 12))
        {
            _c.Succeed(Shop.Of(Shop.Service("web", $"web:{version}")));
        }
        Assert.Equal(StatusCode.NotFound, Assert.Throws<RpcException>(() => _c.Plan(Request(2))).StatusCode);
        Assert.Empty(_c.Plan(Request(3)).AllErrors());
        _c.Manager.RunUntil(() => _c.Records().Count(static kind => kind == KeptKind) == 10, "older ones are deleted");

        _c.Remove();
        _c.Start(Shop.Of(Shop.Service("web")));

        Assert.Equal(StatusCode.NotFound, Assert.Throws<RpcException>(() => _c.Plan(Request(12))).StatusCode);
        _c.Remove();
        _c.Manager.RunUntil(() => !_c.Records().Contains(KeptKind), "all are deleted");
    }

    [Theory]
    [InlineData("../outside")]
    [InlineData("/etc/passwd")]
    [InlineData(".Git/config")]
    [InlineData("bare/HEAD")]
    [InlineData("too large")]
    public void Works_without_files_that_cannot_be_kept(string path)
    {
        byte[] noise = new byte[path == "too large" ? KeptDeployments.MaxBytes : 1];
        new Random(1).NextBytes(noise);
        StackSource source =
            new(SourceOf("")) { Files = { new StackSource.Types.File { Path = path, Data = ByteString.CopyFrom(noise) } } };

        StackPlan plan = Deploy(Shop.Usual(), source);

        Assert.StartsWith("the stack's files are not kept", Assert.Single(plan.Warnings).Message, StringComparison.Ordinal);
        Assert.Equal(StatusCode.NotFound, Assert.Throws<RpcException>(() => Source(1)).StatusCode);
        RollBack(1);
    }

    [Fact]
    public void Has_nothing_to_return_to_before_the_upgrade_is_finalized()
    {
        var mixed = new StackCluster();

        mixed.Start(new DeployStackRequest { Stack = Shop.Usual(), Source = SourceOf("first") });

        Assert.DoesNotContain(KeptKind, mixed.Records());
        Assert.Equal(StackRollback.NotKept(Shop.Name, 1), Assert.Throws<RpcException>(() => mixed.Plan(Request(1))).Status.Detail);
    }

    [Fact]
    public void A_plan_names_the_manual_changes_that_it_undoes_and_no_others()
    {
        _c.Succeed(Shop.Usual());
        _c.Manager.Write(tx =>
        {
            Service web = _c.Service("web")!.Clone();
            (web.Spec.Replicated.Replicas, web.SpecVersion) = (5, new() { Index = 1_000 });
            web.Spec.Task.Container.Env.Add("DEBUG=1");
            tx.Update(web);
        });
        StackSpec next = Shop.Usual(web: "web:2", db: "db:2");
        next.Services[0].Spec.Task.Container.Env.Add("DEBUG=1");

        StackPlan plan = _c.Plan(next);

        Assert.Equal(
            "this undoes changes that were made outside the file since deployment 1: deploy.replicas",
            Assert.Single(plan.Objects.SelectMany(static o => o.Plan.Warnings)).Message);
    }

    private static DeployStackRequest Request(ulong number) => new() { Stack = new() { Name = Shop.Name }, RollbackTo = number };

    private static StackSource SourceOf(string text) => new()
    {
        ComposeFiles = { "compose.yaml" },
        Files = { new StackSource.Types.File { Path = "compose.yaml", Data = ByteString.CopyFromUtf8(text) } },
    };

    private StackSource Source(ulong number) => Kept(number).Source;

    private GetStackSourceResponse Kept(ulong number) =>
        _c.Stacks.GetSource(new() { Name = Shop.Name, Number = number }, StackCluster.Call).Result;

    private StackPlan Deploy(StackSpec stack, StackSource source) => Succeed(new() { Stack = stack, Source = source });

    private StackPlan RollBack(ulong number, bool prune = false) => Succeed(new(Request(number)) { Prune = prune });

    private StackPlan Succeed(DeployStackRequest request)
    {
        StackPlan plan = _c.Start(request).Plan;
        Assert.Empty(plan.AllErrors());
        Assert.Equal(State.Succeeded, _c.Finish().State);
        return plan;
    }
}
