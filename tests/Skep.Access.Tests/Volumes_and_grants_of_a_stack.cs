using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Access.Calls;
using Skep.Access.Rules;
using Skep.Access.Tests.Support;
using Skep.Specs;
using Skep.Specs.Notations;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

public sealed class Volumes_and_grants_of_a_stack : IDisposable
{
    private const string Owner = "operator for team=shop", WithSecrets = "operator+secrets for team=shop";

    private static readonly Dictionary<string, Action<ServiceSpec>> Options = new()
    {
        ["uses=streams"] = static s => s.Annotations.Labels["skep.uses"] = "Streams",
        ["privileged=true"] = static s => s.Annotations.Labels["skep.privileged"] = "true",
        ["cap-add=NET_ADMIN"] = static s => s.Task.Container.CapabilityAdd.Add("CAP_NET_ADMIN"),
        ["bind=/srv:ro"] = static s => s.Task.Container.Mounts.Add(new Mount { Source = "/srv", Readonly = true }),
        ["bind=/srv"] = static s => s.Task.Container.Mounts.Add(new Mount { Source = "/srv" }),
        ["bind=/srv/../etc"] = static s => s.Task.Container.Mounts.Add(new Mount { Source = "/srv/../etc" }),
        ["bind=/srv:rshared"] = static s => s.Task.Container.Mounts.Add(
            new Mount { Source = "/srv", BindOptions = new() { Propagation = Mount.Types.BindOptions.Types.Propagation.Rshared } }),
        ["volume=bank_data"] = static s => s.Task.Container.Mounts.Add(Volume("bank_data")),
        ["volume=shop_external"] = static s => s.Task.Container.Mounts.Add(new Mount(Volume("shop_external")) { VolumeOptions = null }),
        ["volume=shop_{{.Task.Slot}}"] = static s => s.Task.Container.Mounts.Add(Volume("shop_{{.Task.Slot}}")),
        ["volume=shop_root,driver=local,device=/,o=bind"] = static s => s.Task.Container.Mounts.Add(new Mount(Volume("shop_root"))
        {
            VolumeOptions = new() { DriverConfig = new() { Name = "local", Options = { ["o"] = "bind", ["device"] = "/" } } },
        }),
        ["log-driver=syslog,tag=a b"] = static s => s.Task.LogDriver = new() { Name = "syslog", Options = { ["tag"] = "a b" } },
        ["security-opt=apparmor=unconfined"] = static s => HostOptions.AddSecurityOption(s, "apparmor=unconfined"),
        ["network=proxy"] = static s => s.Task.Networks.Add(new NetworkAttachmentConfig { Target = "proxy" }),
    };

    private readonly ClusterStore _store = new(TimeProvider.System);

    public Volumes_and_grants_of_a_stack() => Write(static tx =>
    {
        FinalizedRelease.Write(tx);
        tx.Create(new Network { Id = "proxy-id", Spec = new() { Annotations = new() { Name = "proxy" } } });
    });

    public static TheoryData<string> AllGrants => [.. Options.Keys];

    public void Dispose() => _store.Dispose();

    [Fact]
    public void An_unlabeled_stack_with_a_new_volume_and_a_rotated_log_needs_only_the_role_of_a_team()
    {
        DeployStackRequest request = Request(static s =>
        {
            s.Task.Container.Mounts.Add(Volume("shop_data"));
            s.Task.LogDriver = new() { Name = "json-file", Options = { ["max-size"] = "1m" } };
        });

        Assert.Null(RefusalOf(Owner, "Stacks/Deploy", request));

        ServiceSpec spec = request.Stack.Services[0].Spec;
        Assert.Equal(("shop", "team=shop"), (spec.Annotations.Labels["team"], OwnedVolumes.OwnerOf(spec.Task.Container.Mounts[0])));
    }

    [Theory]
    [MemberData(nameof(AllGrants))]
    public void The_refusal_names_the_line_and_the_one_grant_that_allows_an_option(string grant)
    {
        string? refusal = RefusalOf(Owner, "Stacks/Deploy", Request(Options[grant]));

        Assert.StartsWith("compose.yaml:2: service shop_web: ", refusal, StringComparison.Ordinal);
        Assert.EndsWith($"swarmctl stack grant --owner=team=shop shop {ShellWords.Quote(grant)}", refusal, StringComparison.Ordinal);

        Store(new() { Grants = { Options.Keys.Where(other => other != grant) } });
        Assert.NotNull(RefusalOf(Owner, "Stacks/Deploy", Request(Options[grant])));

        Store(new() { Grants = { grant } });
        Assert.Null(RefusalOf(Owner, "Stacks/Deploy", Request(Options[grant])));
    }

    [Fact]
    public void One_refusal_names_all_missing_grants()
    {
        DeployStackRequest request = Request(Options["uses=streams"]);
        request.Stack.Services.Add(new StackService { Spec = Spec("db", Options["bind=/srv"]) });

        Assert.EndsWith("shop uses=streams bind=/srv", RefusalOf(Owner, "Stacks/Plan", request), StringComparison.Ordinal);
    }

    [Fact]
    public void A_template_that_the_operator_controls_cannot_be_granted()
    {
        const string Source = "{{index .Service.Labels `path`}}";
        Store(new() { Grants = { $"bind={Source}", $"volume={Source}" } });

        Assert.NotNull(RefusalOf(Owner, "Stacks/Deploy", Request(static s => s.Task.Container.Mounts.Add(new Mount { Source = Source }))));
        Assert.NotNull(RefusalOf(Owner, "Stacks/Deploy", Request(static s => s.Task.Container.Mounts.Add(Volume(Source)))));
    }

    [Theory]
    [InlineData(Owner, true)]
    [InlineData("operator for com.docker.stack.namespace=shop", true)]
    [InlineData("operator for team=guest", false)]
    [InlineData("viewer for team=shop, operator for team=guest", false)]
    public void Only_operators_of_the_whole_stack_use_its_volumes_and_grants(string roles, bool isAllowed)
    {
        var access = new StackAccess { Name = "shop", Owner = "team=shop", Grants = { "bind=/srv" }, CheckedVolumes = { "shop_data" } };
        Store(access);
        Write(static tx => tx.Create(
            new Service { Id = "guest", Spec = Spec("guest", static s => s.Annotations.Labels["team"] = "guest") }));

        foreach (Action<ServiceSpec> option in (Action<ServiceSpec>[])[Options["bind=/srv"], static s => s.Task.Container.Mounts.Add(
            Volume("shop_data"))])
        {
            ServiceSpec spec = Spec("web", option);
            spec.Annotations.Labels["team"] = roles.Contains("guest", StringComparison.Ordinal) ? "guest" : "shop";
            OwnedVolumes.Mark(spec, access);
            Assert.Equal(isAllowed, RefusalOf(roles, "Control/CreateService", new CreateServiceRequest { Spec = spec }) is null);
        }
        Assert.Equal(isAllowed, RefusalOf(roles, "Volumes/Remove", new RemoveLocalVolumeRequest { Name = "shop_data" }) is null);
        Assert.NotNull(RefusalOf(roles, "Volumes/Remove", new RemoveLocalVolumeRequest { Name = "shop_other" }));
        Assert.NotNull(RefusalOf(roles, "Stacks/Grant", new GrantStackRequest { Name = "shop" }));
    }

    [Fact]
    public void An_own_volume_cannot_be_mounted_without_the_check_of_its_node()
    {
        var access = new StackAccess { Name = "shop", Owner = "team=shop", CheckedVolumes = { "shop_data" } };
        Store(access);
        foreach (Action<ServiceSpec> strip in (Action<ServiceSpec>[])
            [static s => s.Annotations.Labels.Remove("skep.own-volumes"), static s => s.Task.Container.Mounts[0].VolumeOptions = null])
        {
            ServiceSpec spec = Spec("web", static s => s.Task.Container.Mounts.Add(Volume("shop_data")));
            spec.Annotations.Labels["team"] = "shop";
            OwnedVolumes.Mark(spec, access);
            strip(spec);

            Assert.NotNull(RefusalOf(Owner, "Control/CreateService", new CreateServiceRequest { Spec = spec }));
        }
    }

    [Fact]
    public void A_team_still_scales_a_database_that_an_administrator_has_deployed_for_it()
    {
        static void Database(ServiceSpec spec)
        {
            spec.Annotations.Labels["team"] = "shop";
            spec.Task.Container.Mounts.Add(Volume("shop_data"));
        }
        Write(static tx => tx.Create(new Service { Id = "web", Spec = Spec("web", Database) }));
        DeployStackRequest scaled = Request(Database), upgraded = Request(Database);
        scaled.Stack.Services[0].Spec.Replicated.Replicas = 0;
        upgraded.Stack.Services[0].Spec.Task.Container.Image = "app:2";

        Assert.Null(RefusalOf(Owner, "Stacks/Deploy", scaled));
        Assert.EndsWith("shop volume=shop_data", RefusalOf(Owner, "Stacks/Deploy", upgraded), StringComparison.Ordinal);
    }

    [Fact]
    public void A_user_of_two_teams_names_the_owner_and_cannot_name_a_third()
    {
        const string Both = "operator for team=shop, operator for team=bank";

        Assert.Contains("--owner", RefusalOf(Both, "Stacks/Deploy", Request(static _ => { })), StringComparison.Ordinal);
        Assert.Null(RefusalOf(Both, "Stacks/Deploy", new DeployStackRequest(Request(static _ => { })) { Owner = "team=bank" }));
        Assert.NotNull(RefusalOf(Both, "Stacks/Deploy", new DeployStackRequest(Request(static _ => { })) { Owner = "team=third" }));
    }

    [Fact]
    public void A_backup_needs_the_secrets_permission_and_each_topic_a_grant()
    {
        DeployStackRequest request = Request(static _ => { });
        request.Stack.Backup = new() { Repository = "offsite" };
        request.Stack.Topics.Add(["orders", "shop-*"]);

        Assert.Contains("x-skep.backup needs the secrets permission", RefusalOf(Owner, "Stacks/Deploy", request.Clone()));
        Assert.EndsWith("shop topic=orders 'topic=shop-*'", RefusalOf(WithSecrets, "Stacks/Deploy", request.Clone()));
        Store(new() { Grants = { "topic=orders", "topic=shop-*" } });
        Assert.Null(RefusalOf(WithSecrets, "Stacks/Deploy", request));
    }

    [Fact]
    public void A_restore_is_checked_as_a_deployment_and_cannot_use_a_topic_whose_grant_is_revoked()
    {
        Store(new());
        Write(static tx => SharedKinds.Deployments.Put(tx, SharedKinds.KeyOfStack("shop"), new() { Topics = { "orders" } }));
        DeployStackRequest withTopic = Request(static _ => { });
        withTopic.Stack.Topics.Add("orders");

        Assert.Null(RefusalOf(WithSecrets, "Stacks/Deploy", withTopic.Clone()));
        Assert.EndsWith("shop topic=orders", RefusalOfRestore(withTopic));
        Assert.EndsWith("shop privileged=true", RefusalOfRestore(Request(Options["privileged=true"])));

        string? RefusalOfRestore(DeployStackRequest deploy) =>
            RefusalOf(WithSecrets, "StackBackups/Restore", new RestoreStackRequest { From = new() { Stack = "shop" }, Deploy = deploy });
    }

    [Fact]
    public void The_leader_gets_only_the_labels_for_which_a_user_has_both_permissions_to_read_a_backup()
    {
        var request = new RestoreStackRequest { From = new() { Stack = "shop", AnyLabel = { "team=bank" } } };

        Assert.Null(RefusalOf($"{WithSecrets}, operator for team=bank", "StackBackups/Restore", request));

        Assert.Equal(["team=shop"], request.From.AnyLabel);
        Assert.True(request.NeedsGrants);
        Assert.NotNull(RefusalOf($"{Owner}, viewer+secrets for team=bank", "StackBackups/Backup", new StackInRepository()));
        Assert.NotNull(RefusalOf("operator+secrets", "StackBackups/List", new StackInRepository { Location = new() }));
    }

    private static Mount Volume(string name) => new()
    {
        Type = Mount.Types.Type.Volume,
        Source = name,
        Target = "/data",
        VolumeOptions = new() { Labels = { [StackLabels.Namespace] = "shop" } },
    };

    private static ServiceSpec Spec(string name, Action<ServiceSpec> change)
    {
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = $"shop_{name}", Labels = { [StackLabels.Namespace] = "shop" } },
            Task = new() { Container = new() { Image = "app:1" } },
            Replicated = new() { Replicas = 1 },
        };
        change(spec);
        return spec;
    }

    private static DeployStackRequest Request(Action<ServiceSpec> change) => new()
    {
        Stack = new()
        {
            Name = "shop",
            Services = { new StackService { Spec = Spec("web", change) } },
            Locations = { ["service/shop_web"] = "compose.yaml:2" },
        },
    };

    private void Write(Action<WriteTransaction> change) => _store.UpdateAsync(change).GetAwaiter().GetResult();

    private void Store(StackAccess access) =>
        Write(tx => SharedKinds.StackAccess.Put(tx, SharedKinds.KeyOfStack("shop"), new(access) { Name = "shop", Owner = "team=shop" }));

    private string? RefusalOf(string roles, string method, IMessage request)
    {
        var person = new Person { Name = "ann", Grants = { roles.Split(", ").Select(Grants.Parse) } };
        try
        {
            CallCatalogue.Get(method).Rule.Users.Check(new Caller(person, new(), _store.Read(static view => view)), request);
            return null;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            return e.Status.Detail;
        }
    }
}
