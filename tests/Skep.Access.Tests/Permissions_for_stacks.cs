using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Access.Auditing;
using Skep.Access.Calls;
using Skep.Access.Rules;
using Skep.Access.Tests.Support;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

/// <summary>In the stack "shop", the teams a and b each have a service, secret, config and network, named after the team.</summary>
public sealed class Permissions_for_stacks : IAsyncLifetime
{
    private const string AllOfA = "administrator+secrets for team=a";

    private readonly ClusterStore _store = new(TimeProvider.System);

    public async ValueTask InitializeAsync() => await _store.UpdateAsync(static tx =>
    {
        foreach (string team in (string[])["a", "b"])
        {
            tx.Create(new Service { Id = $"{team}-id", Spec = SpecOf(team, secret: $"{team}-id") });
            tx.Create(new Secret { Id = $"{team}-id", Spec = SecretOf(team, "right") });
            tx.Create(new Config { Id = $"{team}-id", Spec = new() { Annotations = Named(team) } });
            tx.Create(new Network { Id = $"{team}-id", Spec = new() { Annotations = Named(team) } });
        }
    });

    public ValueTask DisposeAsync()
    {
        _store.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData("service")]
    [InlineData("secret")]
    [InlineData("config")]
    [InlineData("network")]
    public void Declaring_an_existing_object_needs_the_role_for_its_stored_labels(string kind)
    {
        StackSpec Declaring(string name) => kind switch
        {
            "service" => Stack(new ServiceSpec { Annotations = Named(name, team: "a") }),
            "secret" => new(Stack()) { Secrets = { new SecretSpec { Annotations = Named(name, team: "a") } } },
            "config" => new(Stack()) { Configs = { new ConfigSpec { Annotations = Named(name, team: "a") } } },
            _ => new(Stack()) { Networks = { new NetworkSpec { Annotations = Named(name, team: "a") } } },
        };

        Assert.Null(RefusalOf(AllOfA, Declaring("a")));
        Assert.Null(RefusalOf(AllOfA, Declaring("new")));
        Assert.NotNull(RefusalOf(AllOfA, Declaring("b")));
        Assert.NotNull(RefusalOf("operator+secrets for team=b", Declaring("new")));
        Assert.NotNull(RefusalOf("viewer+secrets", Declaring("a")));
        Assert.Null(RefusalOf($"operator+secrets for {StackLabels.Namespace}=shop", Declaring("b")));
    }

    [Theory]
    [InlineData("operator", "a")]
    [InlineData(AllOfA, "b")]
    public void Without_the_permission_the_right_data_of_a_secret_is_refused_like_a_wrong_guess(string grant, string name)
    {
        string? Guess(string data) =>
            RefusalOf(grant, new(Stack()) { Secrets = { new SecretSpec(SecretOf(name, data)) { Annotations = Named(name, team: "a") } } });

        Assert.Contains("the secrets permission", Guess("right"));
        Assert.Equal(Guess("right"), Guess("wrong"));
    }

    [Fact]
    public void Scaling_needs_only_the_role_and_another_image_also_the_permission_for_the_secrets()
    {
        ServiceSpec spec = SpecOf("a", secret: "a");
        spec.Replicated = new() { Replicas = 5 };
        Assert.Null(RefusalOf("operator for team=a", Stack(spec)));

        spec.Task.Container.Image = "app:2";
        Assert.Contains("the secrets permission", RefusalOf("operator for team=a", Stack(spec)));
        Assert.Null(RefusalOf(AllOfA, Stack(spec)));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("new")]
    public void The_certificate_of_routes_needs_the_permission_for_its_secret(string service)
    {
        StackSpec Naming(string secret) =>
            Stack(new ServiceSpec { Annotations = new(Named(service, team: "a")) { Labels = { ["skep.route-certificate"] = secret } } });

        Assert.Null(RefusalOf(AllOfA, Naming("a")));
        Assert.Null(RefusalOf(AllOfA, new(Naming("a")) { Secrets = { SecretOf("a", "changed") } }));
        Assert.Contains("using secret a", RefusalOf("operator for team=a", Naming("a")));
        Assert.Contains("using secret b", RefusalOf(AllOfA, Naming("B")));
        Assert.Contains("using secret missing", RefusalOf(AllOfA, Naming("missing")));
    }

    [Fact]
    public void A_service_may_use_the_stacks_new_objects_but_no_external_ones_of_others()
    {
        ServiceSpec spec = SpecOf("a", secret: "a");
        Assert.Null(RefusalOf(AllOfA, new(Stack(spec)) { Secrets = { SecretOf("a", "changed") } }));

        spec.Task.Container.Secrets[0].SecretName = "b";
        Assert.Contains("using secret", RefusalOf(AllOfA, Stack(spec)));
        spec.Task.Container.Secrets.Clear();
        spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = "b" });
        Assert.Contains("joining network", RefusalOf(AllOfA, Stack(spec)));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("new")]
    public void Host_access_needs_an_administrator_of_the_whole_cluster(string name)
    {
        var spec = new ServiceSpec
        {
            Annotations = Named(name, team: "a"),
            Task = new() { Container = new() { Mounts = { new Mount { Source = "/", Target = "/host" } } } },
        };

        Assert.Contains("a host mount", RefusalOf($"{AllOfA}, operator", Stack(spec)));
        Assert.Null(RefusalOf("administrator", Stack(spec)));
    }

    [Fact]
    public async Task A_new_reference_changes_the_program_of_a_service_with_host_access()
    {
        ServiceSpec spec = SpecOf("a", secret: "a-id");
        spec.Task.Container.CapabilityAdd.Add("ALL");
        await _store.UpdateAsync(tx => tx.Update(new Service(tx.Get<Service>("a-id")) { Spec = spec.Clone() }));
        Assert.Null(RefusalOf(AllOfA, Stack(spec)));

        spec.Task.Container.Configs.Add(new ConfigReference { ConfigName = "script" });

        Assert.Contains(
            "added capabilities",
            RefusalOf(AllOfA, new(Stack(spec)) { Configs = { new ConfigSpec { Annotations = Named("script", team: "a") } } }));
    }

    [Fact]
    public async Task Another_team_cannot_add_a_version_to_an_external_secret()
    {
        Annotations next = Named("a.2", team: "b");
        next.Labels[ResolvedStack.DeclaredNameLabel] = "a";
        await _store.UpdateAsync(tx =>
        {
            tx.Remove<Service>("a-id");
            tx.Remove<Service>("b-id");
            tx.Create(new Secret { Id = "next-id", Spec = new() { Annotations = next } });
        });
        StackSpec stack = Stack(SpecOf("a", secret: "a"));

        // Team a may not use the other team's secret, so the stack would be refused if it resolved to that.
        Assert.Null(RefusalOf(AllOfA, stack));
    }

    [Fact]
    public async Task Another_team_cannot_take_the_name_of_a_secret_whose_first_version_is_removed()
    {
        Annotations second = Named("key.2", team: "b");
        second.Labels[ResolvedStack.DeclaredNameLabel] = "key";
        await _store.UpdateAsync(tx => tx.Create(new Secret { Id = "second-id", Spec = new() { Annotations = second } }));
        var ofA = new SecretSpec { Annotations = new() { Name = "KEY", Labels = { ["team"] = "a" } } };

        RpcException refusal = Assert.Throws<RpcException>(
            () => Check(AllOfA, "Control/CreateSecret", new CreateSecretRequest { Spec = ofA }));

        Assert.StartsWith("another team's stack uses the name KEY", refusal.Status.Detail);
        Assert.Contains("another team's stack uses the name KEY", RefusalOf(AllOfA, new() { Name = "blog", Secrets = { ofA } }));
        Check($"{AllOfA}, operator+secrets for team=b", "Control/CreateSecret", new CreateSecretRequest { Spec = ofA });
    }

    [Fact]
    public async Task Another_team_cannot_take_the_name_of_a_config_whose_first_version_is_removed()
    {
        Annotations second = Named("site.2", team: "b");
        second.Labels[ResolvedStack.DeclaredNameLabel] = "site";
        await _store.UpdateAsync(tx => tx.Create(new Config { Id = "second-id", Spec = new() { Annotations = second } }));
        var request = new CreateConfigRequest { Spec = new() { Annotations = new() { Name = "site", Labels = { ["team"] = "a" } } } };

        RpcException refusal = Assert.Throws<RpcException>(() => Check(AllOfA, "Control/CreateConfig", request));

        Assert.StartsWith("another team's stack uses the name site", refusal.Status.Detail);
        Check($"{AllOfA}, operator for team=b", "Control/CreateConfig", request);
    }

    [Fact]
    public void Pruning_needs_the_permission_to_remove_each_object()
    {
        StackSpec stack = Stack(SpecOf("a", secret: "a"));

        Assert.Null(RefusalOf(AllOfA, stack));
        Assert.NotNull(RefusalOf(AllOfA, stack, prune: true));
        Assert.Contains("the secrets permission", RefusalOf("operator", stack, prune: true));
        Assert.Null(RefusalOf("operator+secrets", stack, prune: true));
    }

    [Theory]
    [InlineData(AllOfA)]
    [InlineData("operator")]
    [InlineData("viewer+secrets")]
    public void Removing_needs_the_permission_to_remove_each_object(string grant)
    {
        var request = new RemoveStackRequest { Name = "shop" };

        Assert.Equal(StatusCode.PermissionDenied, Assert.Throws<RpcException>(() => Check(grant, "Stacks/Remove", request)).StatusCode);
        Check($"{AllOfA}, operator+secrets for team=b", "Stacks/Remove", request);
        Assert.NotEmpty(request.Fingerprint);
    }

    [Fact]
    public async Task A_deployment_is_for_the_specs_that_the_rule_has_seen()
    {
        var request = new DeployStackRequest { Stack = Stack(SpecOf("a", secret: "a")) };
        Check(AllOfA, "Stacks/Deploy", request);
        Check(AllOfA, "Stacks/Deploy", request);

        await _store.UpdateAsync(static tx => tx.Update(new Service(tx.Get<Service>("a-id")) { SpecVersion = new() { Index = 9 } }));

        Assert.Equal(StatusCode.Aborted, Assert.Throws<RpcException>(() => Check(AllOfA, "Stacks/Deploy", request)).StatusCode);
    }

    [Fact]
    public void A_stack_over_the_limits_is_refused_before_it_is_examined()
    {
        StackSpec stack = Stack([.. Enumerable.Repeat(new ServiceSpec(), StackLimits.MaxServices + 1)]);

        RpcException error = Assert.Throws<RpcException>(() => Check(AllOfA, "Stacks/Plan", new DeployStackRequest { Stack = stack }));

        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
    }

    [Fact]
    public void The_audit_entry_has_the_name_and_counts_and_no_content()
    {
        var request = new DeployStackRequest { Stack = new(Stack(SpecOf("a", "a"))) { Secrets = { SecretOf("a", "x") } }, Prune = true };

        AuditEntry entry = _store.Read(view => AuditText.Describe("ann", "", "Stacks/Deploy", request, view));

        Assert.Equal(("shop", "1 service, 0 networks, 1 secret, 0 configs; prunes"), (entry.Target, entry.Detail));
    }

    [Theory]
    [InlineData("operator+secrets for team=a", true)]
    [InlineData("operator+secrets", true)]
    [InlineData("operator for team=a", false)]
    [InlineData("operator", false)]
    [InlineData("viewer+secrets", false)]
    [InlineData("operator+secrets for team=b", false)]
    [InlineData("operator+secrets for team=c", false)]
    public void Reading_the_files_and_rolling_back_need_the_role_and_the_secrets_permission_for_that_deployment(string grant, bool may)
    {
        Keep(new(Stack(SpecOf("a", "a"))) { Secrets = { SecretOf("a", "earlier") } });
        (string Method, IMessage Request)[] calls =
        [
            ("Stacks/GetSource", new GetStackSourceRequest { Name = "shop" }),
            ("Stacks/Plan", new DeployStackRequest { Stack = Stack(), RollbackTo = 1 }),
            ("Stacks/Deploy", new DeployStackRequest { Stack = Stack(), RollbackTo = 1 }),
        ];

        Assert.All(calls, call => Assert.Equal(
            may ? null : StatusCode.PermissionDenied,
            (Record.Exception(() => Check(grant, call.Method, call.Request)) as RpcException)?.StatusCode));
    }

    [Fact]
    public void A_rollback_needs_what_its_deployment_needed_whatever_the_request_declares()
    {
        ServiceSpec privileged = SpecOf("a", "a-id");
        privileged.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Bind, Source = "/", Target = "/host" });
        Keep(Stack(privileged));
        var request = new DeployStackRequest { Stack = Stack(SpecOf("a", "a-id")), RollbackTo = 1 };

        RpcException error = Assert.Throws<RpcException>(() => Check("operator+secrets for team=a", "Stacks/Deploy", request));

        Assert.StartsWith("a service with a host mount needs", error.Status.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ProjectDirectory.Types.Kind.Copy, 1, true)]
    [InlineData(ProjectDirectory.Types.Kind.Bind, 1, false)]
    [InlineData(ProjectDirectory.Types.Kind.Copy, 0, false)]
    [InlineData(ProjectDirectory.Types.Kind.Volume, 0, false)]
    public void An_operator_deploys_a_project_directory_only_by_a_rollback_to_its_copy(
        ProjectDirectory.Types.Kind kind, ulong rollbackTo, bool may)
    {
        StackSpec stack = Stack(SpecOf("a", "a-id"));
        stack.Directories.Add(new ProjectDirectory { Name = "./data", Volume = "shop_data-01234567", Kind = kind, IsChosen = true });
        Keep(stack);
        var request = new DeployStackRequest { Stack = stack, RollbackTo = rollbackTo };

        Exception? error = Record.Exception(() => Check(AllOfA, "Stacks/Deploy", request));

        Assert.Equal(may ? null : StatusCode.PermissionDenied, (error as RpcException)?.StatusCode);
    }

    [Theory]
    [InlineData("another team's inactive service")]
    [InlineData("an administrator's service that was never deployed")]
    [InlineData("a service that was handed over")]
    [InlineData("a secret that was handed over")]
    public void A_team_cannot_read_files_that_also_have(string what)
    {
        StackSpec stack = Stack(SpecOf("a", "a"));
        Keep(what switch
        {
            "another team's inactive service" => new(stack) { InactiveServices = { "b" } },
            "an administrator's service that was never deployed" => new(stack) { InactiveServices = { "unknown" } },
            "a service that was handed over" => Stack(SpecOf("a", "a"), new ServiceSpec { Annotations = Named("b", team: "a") }),
            _ => new(stack) { Secrets = { new SecretSpec { Annotations = Named("b", team: "a") } } },
        });

        Assert.Throws<RpcException>(() => Check(AllOfA, "Stacks/GetSource", new GetStackSourceRequest { Name = "shop" }));
        Check($"operator+secrets for {StackLabels.Namespace}=shop", "Stacks/GetSource", new GetStackSourceRequest { Name = "shop" });
    }

    private static Annotations Named(string name, string? team = null) =>
        new() { Name = name, Labels = { ["team"] = team ?? name, [StackLabels.Namespace] = "shop" } };

    private static SecretSpec SecretOf(string team, string data) =>
        new() { Annotations = Named(team), Data = ByteString.CopyFromUtf8(data) };

    private static ServiceSpec SpecOf(string team, string secret) => new()
    {
        Annotations = Named(team),
        Task = new() { Container = new() { Image = "app:1", Secrets = { new SecretReference { SecretId = secret, SecretName = team } } } },
    };

    private static StackSpec Stack(params ServiceSpec[] services) =>
        new() { Name = "shop", Services = { services.Select(static spec => new StackService { Spec = spec }) } };

    private void Keep(StackSpec stack) => _store.UpdateAsync(tx =>
    {
        var deployment = new StoredDeployment { Stack = "shop", Number = 1, State = Deployment.Types.State.Succeeded };
        SharedKinds.Deployments.Put(tx, SharedKinds.KeyOfStack("shop"), deployment);
        KeptDeployments.Set(tx, deployment, KeptDeployments.TryCompress(new() { Stack = stack }));
    }).GetAwaiter().GetResult();

    // A plan needs the same permissions as the deployment.
    private string? RefusalOf(string grant, StackSpec stack, bool prune = false) => Assert.Single(
        ((string[])["Stacks/Plan", "Stacks/Deploy"]).Select(method =>
        {
            try
            {
                Check(grant, method, new DeployStackRequest { Stack = stack.Clone(), Prune = prune });
                return null;
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
            {
                return e.Status.Detail;
            }
        }).Distinct());

    private void Check(string grant, string method, IMessage request) => CallCatalogue.Get(method).Rule.Users.Check(
        new Caller(new Person { Name = "ann", Grants = { grant.Split(", ").Select(Grants.Parse) } }, new(), _store.Read(static v => v)),
        request);
}
