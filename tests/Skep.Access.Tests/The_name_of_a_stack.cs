using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Access.Calls;
using Skep.Access.Rules;
using Skep.Access.Tests.Support;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

/// <summary>Team a has the stack "bank". Team b has a service, a secret and a config without a stack, each with the ID "loose".</summary>
public sealed class The_name_of_a_stack : IAsyncLifetime
{
    private const string AllOfA = "administrator+secrets for team=a";
    private const string AllOfB = "administrator+secrets for team=b";
    private const string Refused = "stack bank belongs to another team: choose another name, or ask an administrator for the "
        + "operator role for com.docker.stack.namespace=bank";

    private readonly ClusterStore _store = new(TimeProvider.System);

    public static TheoryData<string> WaysIn => new(
        "Stacks/Plan", "Stacks/Deploy", "Control/CreateService", "Control/UpdateService", "rollback", "Control/CreateNetwork",
        "Control/CreateSecret", "Control/UpdateSecret", "Control/CreateConfig", "Control/UpdateConfig", "planned service",
        "planned update", "planned network", "planned secret", "planned config");

    public async ValueTask InitializeAsync() => await _store.UpdateAsync(static tx =>
    {
        var loose = new Annotations { Name = "loose", Labels = { ["team"] = "b" } };
        tx.Create(new Service { Id = "hidden", Spec = new() { Annotations = InBank("hidden", "a") } });
        tx.Create(new Service
        {
            Id = "loose",
            Spec = new() { Annotations = loose },
            PreviousSpec = new() { Annotations = InBank("loose", "b") },
        });
        tx.Create(new Secret { Id = "loose", Spec = new() { Annotations = loose } });
        tx.Create(new Config { Id = "loose", Spec = new() { Annotations = loose } });
    });

    public ValueTask DisposeAsync()
    {
        _store.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [MemberData(nameof(WaysIn))]
    public void Is_refused_to_another_team(string way)
    {
        Assert.Equal(Refused, RefusalOf(AllOfB, way));
        Assert.Equal(Refused, RefusalOf($"{AllOfB}, viewer", way));
    }

    [Theory]
    [MemberData(nameof(WaysIn))]
    public void Is_open_to_a_role_for_its_team_for_its_label_or_for_the_cluster(string way)
    {
        Assert.Null(RefusalOf($"{AllOfB}, operator for team=a", way));
        Assert.Null(RefusalOf($"{AllOfB}, operator for {StackLabels.Namespace}=bank", way));
        Assert.Null(RefusalOf("operator+secrets", way));
    }

    [Theory]
    [InlineData("ClusterImages/StartPush")]
    [InlineData("ClusterImages/FinishPush")]
    public void Is_not_put_on_an_image_by_another_team(string method)
    {
        void Push(string team) => CallCatalogue.Get(method).Rule.Users.Check(
            new Caller(new() { Grants = { Grants.Parse($"operator for team={team}") } }, new(), _store.Read(static view => view)),
            new PushImageRequest { Name = "bank/api:1", Labels = { InBank("", team).Labels } });

        Push("a");

        Assert.Equal(Refused, Assert.Throws<RpcException>(() => Push("b")).Status.Detail);
    }

    [Theory]
    [MemberData(nameof(WaysIn))]
    public async Task Is_free_once_nothing_of_the_stack_is_left(string way)
    {
        await _store.UpdateAsync(static tx => tx.Remove<Service>("hidden"));

        Assert.Null(RefusalOf(AllOfB, way));
    }

    [Theory]
    [InlineData("network")]
    [InlineData("secret")]
    [InlineData("config")]
    [InlineData("deployment")]
    public async Task Stays_with_a_team_that_has_no_service_but_a(string kind)
    {
        await _store.UpdateAsync(tx =>
        {
            tx.Remove<Service>("hidden");
            Annotations annotations = InBank("hidden", "a");
            switch (kind)
            {
                case "network":
                    tx.Create(new Network { Id = "hidden", Spec = new() { Annotations = annotations } });
                    break;
                case "secret":
                    tx.Create(new Secret { Id = "hidden", Spec = new() { Annotations = annotations } });
                    break;
                case "config":
                    tx.Create(new Config { Id = "hidden", Spec = new() { Annotations = annotations } });
                    break;
                default:
                    PutDeployment(tx, "a");
                    break;
            }
        });

        Assert.Equal(Refused, RefusalOf(AllOfB, "Stacks/Deploy"));
        Assert.Equal(Refused, RefusalOf(AllOfB, "Control/CreateService"));
        Assert.Equal(Refused, RefusalOf(AllOfB, "Stacks/Remove"));
        Assert.Null(RefusalOf(AllOfA, "Stacks/Deploy", team: "a"));
        Assert.Null(RefusalOf(AllOfA, "Stacks/Remove"));
    }

    [Fact]
    public void Lets_the_secrets_permission_for_its_team_add_a_secret() =>
        Assert.Null(RefusalOf("viewer+secrets for team=a", "Control/CreateSecret", team: "a"));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Is_not_opened_by_a_secret_that_a_user_with_the_permission_for_all_secrets_has_labelled(bool hasService)
    {
        const string KeeperOfSecrets = "operator for team=b, viewer+secrets";
        Assert.Null(RefusalOf(KeeperOfSecrets, "Control/CreateSecret"));
        await _store.UpdateAsync(tx =>
        {
            tx.Create(new Secret { Id = "planted", Spec = new() { Annotations = InBank("planted", "b") } });
            if (!hasService)
            {
                tx.Remove<Service>("hidden");
                PutDeployment(tx, "a");
            }
        });

        Assert.Equal(Refused, RefusalOf(KeeperOfSecrets, "Stacks/Deploy"));
        Assert.Equal(Refused, RefusalOf(KeeperOfSecrets, "Control/CreateService"));
    }

    [Fact]
    public async Task Is_taken_in_every_letter_case()
    {
        await _store.UpdateAsync(static tx =>
        {
            Service service = tx.Get<Service>("hidden")!.Clone();
            service.Spec.Annotations.Labels[StackLabels.Namespace] = "BANK";
            tx.Update(service);
        });

        Assert.StartsWith("stack BANK belongs to another team", RefusalOf(AllOfB, "Stacks/Deploy"));
        Assert.Null(RefusalOf(AllOfA, "Stacks/Deploy", team: "a"));
    }

    [Fact]
    public async Task Stays_with_a_team_that_removes_its_last_service_beside_an_administrators()
    {
        await _store.UpdateAsync(static tx =>
        {
            tx.Remove<Service>("hidden");
            tx.Create(new Service { Id = "monitor", Spec = new() { Annotations = InBank("monitor", "none") } });
            tx.Create(new Network { Id = "own", Spec = new() { Annotations = InBank("own", "a") } });
            PutDeployment(tx, "a");
        });

        Assert.Null(RefusalOf(AllOfA, "Stacks/Deploy", team: "a"));
    }

    [Fact]
    public async Task Is_not_opened_by_a_network_that_another_team_may_use()
    {
        await _store.UpdateAsync(
            static tx => tx.Create(new Network { Id = "edge", Spec = new() { Annotations = InBank("edge", "b") } }));

        Assert.Equal(Refused, RefusalOf(AllOfB, "Stacks/Deploy"));
    }

    [Theory]
    [InlineData("Control/UpdateService")]
    [InlineData("rollback")]
    public async Task Gives_no_precedence_to_a_team_that_moves_an_older_service_in(string way)
    {
        await _store.UpdateAsync(
            static tx => tx.Create(new Service { Id = "guest", Spec = new() { Annotations = InBank("guest", "b") } }));

        Assert.StartsWith("stack bank is shared with another team", RefusalOf(AllOfB, way));
        Assert.Null(RefusalOf(AllOfB, "Control/CreateService"));
    }

    [Fact]
    public async Task Stays_open_to_each_team_that_shares_it_until_its_objects_are_removed()
    {
        await _store.UpdateAsync(static tx =>
        {
            tx.Create(new Service { Id = "guest", Spec = new() { Annotations = InBank("guest", "b") } });
            PutDeployment(tx, "b");
        });
        Assert.Null(RefusalOf(AllOfA, "Stacks/Deploy", team: "a"));
        Assert.Null(RefusalOf(AllOfB, "Stacks/Deploy"));
        string? removal = RefusalOf(AllOfA, "Stacks/Remove");
        Assert.StartsWith("removing a service of stack bank needs the operator role", removal);
        Assert.EndsWith("Remove your own objects one by one, or ask an administrator", removal);
        Assert.DoesNotContain("guest", removal);

        await _store.UpdateAsync(static tx => tx.Remove<Service>("guest"));

        Assert.Equal(Refused, RefusalOf(AllOfB, "Stacks/Deploy"));
        Assert.Null(RefusalOf(AllOfA, "Stacks/Remove"));
    }

    private static Annotations InBank(string name, string team) =>
        new() { Name = name, Labels = { ["team"] = team, [StackLabels.Namespace] = "bank" } };

    // With the kind and the key under which 0.3.0 stores it.
    private static void PutDeployment(WriteTransaction tx, string team) =>
        new StoredKind<StoredDeployment>("skep.deployment.v1", StoredDeployment.Parser).Put(
            tx,
            Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData("bank"u8)),
            new() { Stack = "bank", Labels = { InBank("", team).Labels }, AnyLabel = { $"team={team}" } });

    private (string Method, IMessage Request) CallFor(string way, string team)
    {
        Annotations wanted = InBank("loose", team);
        var spec = new ServiceSpec { Annotations = wanted };
        var update = new UpdateServiceRequest
        {
            ServiceId = "loose",
            ServiceVersion = _store.Read(static view => view.Get<Service>("loose")!.Meta.Version),
            Spec = spec,
        };
        var stack = new StackSpec { Name = "bank", Services = { new StackService { Spec = spec } } };
        const string Plan = "Plans/Plan";
        return way switch
        {
            "Stacks/Plan" or "Stacks/Deploy" => (way, new DeployStackRequest { Stack = stack }),
            "Stacks/Remove" => (way, new RemoveStackRequest { Name = "bank" }),
            "Control/CreateService" => (way, new CreateServiceRequest { Spec = spec }),
            "Control/UpdateService" => (way, update),
            "rollback" => ("Control/UpdateService", new UpdateServiceRequest(update)
            {
                Spec = new(),
                Rollback = UpdateServiceRequest.Types.Rollback.Previous,
            }),
            "Control/CreateNetwork" => (way, new CreateNetworkRequest { Spec = new() { Annotations = wanted } }),
            "Control/CreateSecret" => (way, new CreateSecretRequest { Spec = new() { Annotations = wanted } }),
            "Control/UpdateSecret" => (way, new UpdateSecretRequest { SecretId = "loose", Spec = new() { Annotations = wanted } }),
            "Control/CreateConfig" => (way, new CreateConfigRequest { Spec = new() { Annotations = wanted } }),
            "Control/UpdateConfig" => (way, new UpdateConfigRequest { ConfigId = "loose", Spec = new() { Annotations = wanted } }),
            "planned service" => (Plan, new PlanRequest { Services = { new PlannedService { Spec = spec } } }),
            "planned update" => (Plan, new PlanRequest { Services = { new PlannedService { ServiceId = "loose", Spec = spec } } }),
            "planned network" => (Plan, new PlanRequest { Networks = { new NetworkSpec { Annotations = wanted } } }),
            "planned secret" => (Plan, new PlanRequest { Secrets = { new SecretSpec { Annotations = wanted } } }),
            "planned config" => (Plan, new PlanRequest { Configs = { new ConfigSpec { Annotations = wanted } } }),
            _ => throw new ArgumentException($"unknown way {way}", nameof(way)),
        };
    }

    private string? RefusalOf(string grants, string way, string team = "b")
    {
        (string method, IMessage request) = CallFor(way, team);
        var person = new Person { Name = "ann", Grants = { grants.Split(", ").Select(Grants.Parse) } };
        try
        {
            CallCatalogue.Get(method).Rule.Users.Check(new Caller(person, new(), _store.Read(static v => v)), request);
            return null;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            return e.Status.Detail;
        }
    }
}
