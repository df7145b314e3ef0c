using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Access.Accounts;
using Skep.Access.Calls;
using Skep.Access.Rules;
using Skep.Access.Tests.Support;
using Skep.Api;
using Skep.Api.Calls;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

/// <summary>The teams a and b each have a service, task, secret, config and network, all with the team's letter as their id.</summary>
public sealed partial class Permissions_of_users : IAsyncLifetime
{
    private const string AllOfA = "administrator+shell+screens+secrets for team=a";
    private const string Process = "'kind': 'process', 'payload': {'@type': 'type.skep.io/skep.v1.ProcessSpec'";

    private readonly ClusterStore _store = new(TimeProvider.System);

    public async ValueTask InitializeAsync() => await _store.UpdateAsync(static tx =>
    {
        foreach (string id in (string[])["a", "b"])
        {
            var labelled = new Annotations { Name = "of-" + id, Labels = { ["team"] = id } };
            var container = new ContainerSpec
            {
                Image = "registry.test/app:1",
                PullOptions = new() { RegistryAuth = "password" },
                Secrets = { new SecretReference { SecretId = id } },
            };
            var privileged = new ContainerSpec { CapabilityAdd = { "ALL" } };
            tx.Create(new Service
            {
                Id = id,
                Spec = new() { Annotations = labelled, Task = new() { Container = container } },
                PreviousSpec = new() { Annotations = labelled, Task = new() { Container = privileged } },
            });
            tx.Create(new SwarmTask { Id = id, ServiceId = id, ServiceAnnotations = labelled });
            tx.Create(new Secret { Id = id, Spec = new() { Annotations = labelled } });
            tx.Create(new Config { Id = id, Spec = new() { Annotations = labelled } });
            tx.Create(new Network { Id = id, Spec = new() { Annotations = labelled } });
        }
        tx.Create(new Network { Id = "host", Spec = new() { DriverConfig = new() { Name = "host" } } });
        tx.Create(new Node { Id = "n", Spec = new() });
    });

    public ValueTask DisposeAsync()
    {
        _store.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public void Someone_without_a_role_may_only_manage_their_own_login_and_tokens() => Assert.Equal(
        [
            "ApiTokens/Create", "ApiTokens/List", "ApiTokens/Remove", "Logins/ChangePassword",
            "Logins/ListSessions", "Logins/LogIn", "Logins/LogOut",
        ],
        CallCatalogue.All.Where(m => Allows("none", m.Name, "{}")).Select(static m => m.Name).Order());

    [Fact]
    public void Nobody_may_call_what_nodes_call() => Assert.DoesNotContain(
        CallCatalogue.All,
        m => m.Rule.Nodes == NodeAccess.Nodes && Allows("administrator+shell+screens+secrets", m.Name, "{}"));

    [Fact]
    public void Changes_are_audited_and_not_for_viewers() => Assert.All(
        CallCatalogue.All.Where(static m => Change().IsMatch(m.Name) && m.Rule.Nodes == NodeAccess.Managers),
        m => Assert.True(
            m.Rule.IsAudited && (m.Name.StartsWith("ApiTokens/", StringComparison.Ordinal) || !Allows("viewer", m.Name, "{}")), m.Name));

    [Fact]
    public void Lists_are_narrowed_to_the_labels_of_the_role() => Assert.All(
        CallCatalogue.All.Where(static m => m.Descriptor.InputType.FindFieldByName("any_label") is not null),
        m => Assert.Equal(Parse(m.Name, "{'any_label': ['team=a']}"), Check(AllOfA, m.Name, Parse(m.Name, "{'any_label': ['team=b']}"))));

    [Fact]
    public void Lists_without_pages_are_filtered()
    {
        var list = new ListTasksResponse { Tasks = { _store.Read(static view => view.List<SwarmTask>().ToList()) } };

        As("viewer for team=a", caller => CallCatalogue.Get("Control/ListTasks").Rule.Users.Filter!(caller, list));

        Assert.Equal("a", Assert.Single(list.Tasks).Id);
    }

    [Theory]
    [InlineData("viewer", "network of-b: no bridge")]
    [InlineData("viewer for team=a", "")]
    public void The_network_problem_of_a_whole_node_needs_a_role_for_the_whole_cluster(string grant, string shown)
    {
        var reason = new Reason { Kind = Reason.Types.Kind.NodeNetwork, EngineMessage = "network of-b: no bridge" };
        var response = new WhyServiceResponse { Service = new() { Reasons = { reason } } };

        As(grant, caller => CallCatalogue.Get("Why/WhyService").Rule.Users.Filter!(caller, response));

        Assert.Equal(shown, reason.EngineMessage);
    }

    [Theory]
    [InlineData("viewer", "Control/GetService Why/Fixes", "{'service_id': '?'}")]
    [InlineData("viewer", "Control/GetTask Why/WhyTask", "{'task_id': '?'}")]
    [InlineData("viewer", "Why/WhyService", "{'service': 'of-?'}")]
    [InlineData("viewer", "Why/WhyService", "{'service': 'of-?', 'with_output': true}")]
    [InlineData("viewer", "Control/ListServiceStatuses", "{'services': ['?']}")]
    [InlineData("viewer", "Logs/SubscribeLogs", "{'selector': {'service_ids': ['a'], 'task_ids': ['?']}}")]
    [InlineData("operator", "Control/RemoveService Why/WillFit Why/WhyNetwork", "{'service_id': '?'}")]
    [InlineData("operator", "Why/WhyNetwork", "{'task_id': '?'}")]
    [InlineData("operator", "Plans/Plan", "{'services': [{'service_id': '?', 'spec': {'annotations': {'labels': {'team': 'a'}}}}]}")]
    [InlineData("operator", "Plans/Plan", "{'services': [{'spec': {'annotations': {'labels': {'team': '?'}}}}]}")]
    [InlineData("operator", "Plans/Plan", "{'networks': [{'annotations': {'labels': {'team': '?'}}}]}")]
    [InlineData("operator", "Control/GetConfig Control/RemoveConfig", "{'config_id': '?'}")]
    [InlineData("operator", "Control/GetNetwork Control/RemoveNetwork", "{'network_id': '?'}")]
    [InlineData("operator", "Control/CreateService Control/CreateConfig", "{'spec': {'annotations': {'labels': {'team': '?'}}}}")]
    [InlineData("viewer+secrets", "Control/UpdateSecret", "{'secret_id': '?', 'spec': {'annotations': {'labels': {'team': 'a'}}}}")]
    [InlineData("viewer+secrets", "Control/UpdateSecret", "{'secret_id': 'a', 'spec': {'annotations': {'labels': {'team': '?'}}}}")]
    [InlineData("viewer+shell", "TaskConnections/Exec TaskConnections/Copy", "{'request': {'task_id': '?'}}")]
    [InlineData("viewer+screens", "TaskConnections/Look", "{'request': {'task_id': '?'}}")]
    [InlineData("administrator", "People/SetRole", "{'grant': {'role': 'OPERATOR', 'label': 'team=?'}}")]
    public void A_role_for_a_label_reaches_that_label_alone(string role, string methods, string request) => Assert.All(
        methods.Split(' '),
        method =>
        {
            Assert.True(Allows($"{role} for team=a", method, request.Replace('?', 'a')));
            Assert.False(Allows(AllOfA, method, request.Replace('?', 'b')));
            Assert.True(Allows(role, method, request.Replace('?', 'b')));
        });

    [Theory]
    [InlineData("viewer", AllOfA, "Logs/SubscribeLogs", "{'selector': {'service_ids': ['a'], 'node_ids': ['n']}}")]
    [InlineData("viewer", AllOfA, "Why/ClusterStatus", "{}")]
    [InlineData("viewer+shell", "administrator+screens+secrets", "TaskConnections/Exec", "{}")]
    [InlineData("viewer+screens", "administrator+shell+secrets", "TaskConnections/Look", "{}")]
    [InlineData("viewer+secrets", "administrator+shell+screens", "Control/CreateSecret", "{}")]
    [InlineData("administrator+shell", "operator+shell", "TaskConnections/Exec", "{'request': {'exec': {'user': 'root'}}}")]
    [InlineData("operator", AllOfA, "Control/UpdateNode", "{'node_id': 'n', 'node_version': {'index': 1}, 'spec': {'availability': 2}}")]
    [InlineData("administrator", "operator", "Control/UpdateNode", "{'node_id':'n','node_version':{'index':1},'spec':{'desired_role':1}}")]
    [InlineData(
        "administrator",
        "operator",
        "Control/UpdateNode",
        "{'node_id': 'n', 'node_version': {'index': 1}, 'spec': {'annotations': {'labels': {'skep.streams.allowed': 'true'}}}}")]
    [InlineData("administrator", "operator", "Control/UpdateService", "{'service_id': 'a', 'service_version': {'index':1}, 'rollback': 1}")]
    [InlineData("administrator", "operator", "Control/CreateNetwork", "{'spec': {'driver_config': {'name': 'macvlan'}}}")]
    [InlineData("administrator", "operator", "Control/ListClusters", "{}")]
    [InlineData("administrator", AllOfA, "People/SetRole", "{'grant': {'role': 'VIEWER'}}")]
    [InlineData("administrator", AllOfA, "People/SetRole", "{'name': 'Ann', 'grant': {'role': 'OPERATOR', 'label': 'team=a'}}")]
    [InlineData("administrator", AllOfA, "Users/Put", "{}")]
    [InlineData(AllOfA, "administrator for team=a", "People/SetRole", "{'grant': {'role': 'VIEWER', 'label': 'team=a', 'shell': true}}")]
    public void A_call_needs(string enough, string tooLittle, string method, string request) =>
        Assert.Equal((true, false), (Allows(enough, method, request), Allows(tooLittle, method, request)));

    [Theory]
    [InlineData("operator for team=a", "viewer", "'generic': {" + Process + ", 'command': ['/bin/true']}}")]
    [InlineData("operator+secrets for team=a", "administrator", "'container': {'secrets': [{'secret_id': 'a'}]}")]
    [InlineData("operator+secrets", AllOfA, "'generic': {" + Process + ", 'secrets': [{'secret_id': 'b'}]}}")]
    [InlineData("operator+secrets", AllOfA, "'resource_references': [{'resource_id': 'b', 'resource_type': 'SECRET'}]")]
    [InlineData("operator", AllOfA, "'container': {'configs': [{'config_id': 'b'}]}")]
    [InlineData("operator", AllOfA, "'networks': [{'target': 'b'}]")]
    [InlineData("operator", AllOfA, "'container': {'mounts': [{'type': 'VOLUME', 'source': 'data-of-b'}]}")]
    [InlineData("administrator", "operator", "'container': {'mounts': [{'source': '/'}]}")]
    [InlineData("administrator", "operator", "'container': {'mounts': [{'type': 'VOLUME', 'volume_options': {'driver_config': {}}}]}")]
    [InlineData("administrator", "operator", "'container': {'capability_add': ['SYS_ADMIN']}")]
    [InlineData("administrator", "operator", "'container': {'privileges': {'seccomp': {'mode': 'UNCONFINED'}}}")]
    [InlineData("administrator", "operator", "'generic': {" + Process + ", 'groups': ['skep']}}")]
    [InlineData("administrator", "operator", "'container': {'ulimits': [{'name': 'rtprio', 'soft': 99, 'hard': 99}]}")]
    [InlineData("administrator", "operator", "'container': {'ulimits': [{'name': 'memlock', 'soft': -1, 'hard': -1}]}")]
    [InlineData("administrator", "operator", "'generic': {" + Process + ", 'ulimits': [{'name': 'NICE', 'hard': 40}]}}")]
    [InlineData("administrator", "operator", "'generic': {" + Process + ", 'ulimits': [{'name': 'rttime', 'hard': -1}]}}")]
    [InlineData("operator for team=a", "viewer", "'container': {'ulimits': [{'name': 'nofile', 'hard': 9}, {'name': 'rtprio'}]}")]
    [InlineData("administrator", "operator", "'generic': {'kind': 'plugin'}")]
    [InlineData("administrator", "operator", "'networks': [{'target': 'host'}]")]
    public void A_service_needs_permissions_for_what_it_reaches(string enough, string tooLittle, string task) => A_call_needs(
        enough, tooLittle, "Control/CreateService", "{'spec': {'annotations': {'labels': {'team': 'a'}}, 'task': {" + task + "}}}");

    [Theory]
    [InlineData("operator", AllOfA)]
    [InlineData("operator for team=a, operator for skep.role=bank/web", "operator for team=a, viewer for skep.role=bank/web")]
    [InlineData("operator for team=a, operator for skep.role=bank", "operator for team=a, operator for skep.role=ban")]
    public void A_share_needs_the_role_operator_for_it(string enough, string tooLittle) => A_call_needs(
        enough, tooLittle, "Control/CreateService", "{'spec': {'annotations': {'labels': {'team': 'a', 'skep.role': 'bank/web'}}}}");

    [Theory]
    [InlineData("Control/CreateService", "{'spec': {?, 'task': {#}}}")]
    [InlineData("Control/CreateService", "{'spec': {?, #}}")]
    [InlineData("Control/UpdateService", "{'service_id': 'a', 'service_version': {'index': 1}, 'spec': {?, 'task': {#}}}")]
    [InlineData("Plans/Plan", "{'services': [{'spec': {?, 'task': {#}}}]}")]
    [InlineData("Plans/Plan", "{'services': [{'service_id': 'a', 'spec': {?, 'task': {#}}}]}")]
    [InlineData("Why/WillFit", "{'spec': {?, 'task': {#}}}")]
    public void A_team_attaches_services_only_to_its_own_networks(string method, string request) => Assert.Equal(
        ["a"],
        ((string[])["a", "b", "of-b", "missing"]).Where(network => Allows(AllOfA, method, request
            .Replace("?", "'annotations': {'labels': {'team': 'a'}}", StringComparison.Ordinal)
            .Replace("#", $"'networks': [{{'target': '{network}'}}]", StringComparison.Ordinal))));

    [Fact]
    public async Task A_team_may_scale_its_service_on_the_network_of_another_but_not_change_its_aliases()
    {
        await ChangeServiceAsync(static spec => spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = "b" }));

        Update(AllOfA, static r => r.Spec.Replicated = new() { Replicas = 9 });

        Assert.True(Allows(AllOfA, "Why/WillFit", "{'service_id': 'a', 'spec': {'task': {'networks': [{'target': 'b'}]}}}"));
        RpcException refusal = Assert.Throws<RpcException>(() => Update(AllOfA, static r => r.Spec.Task.Networks[0].Aliases.Add("db")));
        Assert.StartsWith("joining network b needs", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rollback_does_not_attach_a_service_to_the_network_of_another_team()
    {
        await _store.UpdateAsync(static tx =>
        {
            Service service = tx.Get<Service>("a")!.Clone();
            service.PreviousSpec.Task = new() { Networks = { new NetworkAttachmentConfig { Target = "b" } } };
            tx.Update(service);
        });

        RpcException refusal =
            Assert.Throws<RpcException>(() => Update(AllOfA, static r => r.Rollback = UpdateServiceRequest.Types.Rollback.Previous));
        Assert.StartsWith("joining network b needs", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Any_label_needs_the_permission_that_it_declares() => A_call_needs(
        "operator", AllOfA, "Control/CreateService", "{'spec': {'annotations': {'labels': {'team': 'a', 'skep.volumes': 'per-node'}}}}");

    [Theory]
    [InlineData("administrator", true)]
    [InlineData("operator+shell+secrets", false)]
    [InlineData(AllOfA, false)]
    public void Built_in_services_need_the_same_permission_as_the_network_host(string grants, bool allowed) => Assert.All(
        [
            "{'spec': {'annotations': {'labels': {'team': 'a', 'skep.uses': ' Streams'}}}}",
            "{'spec': {'annotations': {'labels': {'team': 'a'}}, 'task': {'networks': [{'target': 'host'}]}}}",
        ],
        request => Assert.Equal(allowed, Allows(grants, "Control/CreateService", request)));

    [Theory]
    [InlineData("operator for team=a, viewer", "'skep.engine-api': 'read-only'", "/run/docker.sock", true)]
    [InlineData(AllOfA, "'skep.engine-api': 'read-only'", "/run/docker.sock", false)]
    [InlineData("operator", "'skep.engine-api': 'read-only'", "/run", false)]
    [InlineData("operator", "'skep.engine-api': 'readonly'", "/run/docker.sock", false)]
    [InlineData("operator", "'other': ''", "/run/docker.sock", false)]
    [InlineData("administrator", "'other': ''", "/run/docker.sock", true)]
    public void The_read_only_Engine_API_needs_a_viewer_of_the_cluster_and_the_full_one_an_administrator(
        string grants, string label, string source, bool allowed) => Assert.Equal(allowed, Allows(
        grants,
        "Control/CreateService",
        "{'spec': {'annotations': {'labels': {'team': 'a', " + label + "}}, "
        + "'task': {'container': {'mounts': [{'source': '" + source + "', 'target': '/api'}]}}}}"));

    [Fact]
    public void No_leader_gets_an_operators_bind_of_the_engines_socket()
    {
        UpdateServiceRequest sent = Update("operator+secrets", static r =>
        {
            r.Spec.Annotations.Labels["skep.engine-api"] = "read-only";
            r.Spec.Task.Container.Mounts.Add(new Mount { Source = "/var/run/docker.sock", Target = "/api" });
        });

        Assert.Equal("/run/skep/read-only-engine-api", sent.Spec.Task.Container.Mounts[^1].Source);
    }

    [Fact]
    public async Task An_update_that_would_activate_a_stored_label_needs_its_permission()
    {
        static void Scale(UpdateServiceRequest r) => r.Spec.Replicated = new() { Replicas = 9 };
        await ChangeServiceAsync(static spec => spec.Annotations.Labels["skep.volumes"] = "per-node");
        Assert.Contains("the label skep.volumes", Assert.Throws<RpcException>(() => Update(AllOfA, Scale)).Status.Detail);

        await _store.UpdateAsync(static tx => tx.Update(new Service(tx.Get<Service>("a")) { SpecVersion = LabelLevel.Record(1, 2) }));

        Update(AllOfA, Scale);
        Assert.Throws<RpcException>(() => Update(AllOfA, static r => r.Spec.Task.Container.Args.Add("cat")));
    }

    [Theory]
    [InlineData("new", true)]
    [InlineData("b", false)]
    public void A_plan_may_use_the_secrets_that_it_creates(string id, bool allowed) => Assert.Equal(allowed, Allows(
        "operator+secrets for team=a",
        "Plans/Plan",
        "{'secrets': [{'annotations': {'name': 'new', 'labels': {'team': 'a'}}}], 'services': [{'spec': {"
        + "'annotations': {'labels': {'team': 'a'}}, 'task': {'container': {'secrets': [{'secret_id': '" + id + "'}]}}}}]}"));

    [Fact]
    public async Task A_service_keeps_its_share_in_an_update_and_gets_no_other()
    {
        static void Join(UpdateServiceRequest r) => r.Spec.Annotations.Labels["skep.role"] = "bank";
        Assert.Contains("the label skep.role=bank needs", Assert.Throws<RpcException>(() => Update(AllOfA, Join)).Status.Detail);

        await ChangeServiceAsync(static spec => spec.Annotations.Labels["skep.role"] = "shop");

        Update(AllOfA, static r => r.Spec.Task.Container.Image = "registry.test/app:2");
        Assert.Throws<RpcException>(() => Update(AllOfA, Join));
    }

    [Theory]
    [InlineData("Users/Remove", "{'name': 'bob'}")]
    [InlineData("People/SetRole", "{'name': 'bob', 'grant': {'role': 'OPERATOR'}}")]
    public async Task The_last_administrator_stays_whichever_version_the_leader_has(string method, string request)
    {
        Task AddAsync(string name) => _store.UpdateAsync(tx =>
        {
            StoredAccounts.Add(tx, name);
            StoredAccounts.SetGrant(tx, name, StoredAccounts.AllPermissions);
        });
        await AddAsync("bob");
        Assert.Equal(StatusCode.FailedPrecondition, Assert.Throws<RpcException>(() => Allows("administrator", method, request)).StatusCode);

        await AddAsync("eve");

        Assert.True(Allows("administrator", method, request));
    }

    [Fact]
    public void An_operator_scales_a_service_with_a_secret_but_does_not_choose_its_program()
    {
        Update("operator for team=a", static r => r.Spec.Replicated = new() { Replicas = 9 });

        RpcException refusal = Assert.Throws<RpcException>(() => Update("operator", static r => r.Spec.Task.Container.Args.Add("cat")));
        Assert.Contains("needs the secrets permission", refusal.Status.Detail);
    }

    [Fact]
    public async Task A_new_label_opens_no_shell_in_older_tasks()
    {
        await ChangeServiceAsync(static spec => spec.Annotations.Labels["stage"] = "test");

        Assert.False(Allows("viewer+shell for stage=test", "TaskConnections/Exec", "{'request': {'task_id': 'a'}}"));
    }

    [Fact]
    public async Task An_operator_moves_a_service_unless_it_has_a_mount_of_the_host()
    {
        static void Move(UpdateServiceRequest r) => r.Spec.Task.Placement = new() { Constraints = { "node.role==manager" } };
        Update("operator", Move);

        await ChangeServiceAsync(static spec => spec.Task.Container.Mounts.Add(new Mount { Source = "/run" }));

        Assert.Contains("a host mount", Assert.Throws<RpcException>(() => Update("operator", Move)).Status.Detail);
    }

    [Fact]
    public async Task Only_an_administrator_moves_a_service_that_uses_built_in_services()
    {
        static void Move(UpdateServiceRequest r) => r.Spec.Task.Placement = new() { Constraints = { "node.role==manager" } };
        await ChangeServiceAsync(static spec => spec.Annotations.Labels["skep.uses"] = "streams");
        await _store.UpdateAsync(static tx => tx.Update(new Service(tx.Get<Service>("a")) { SpecVersion = LabelLevel.Record(1, 2) }));

        Update("operator+secrets", static r => r.Spec.Replicated = new() { Replicas = 9 });
        Update("administrator+secrets", Move);
        Assert.Contains("the label skep.uses", Assert.Throws<RpcException>(() => Update("operator+secrets", Move)).Status.Detail);
    }

    [Fact]
    public async Task Using_the_network_of_a_service_needs_the_permissions_for_that_service()
    {
        static void Join(UpdateServiceRequest r) => r.Spec.Annotations.Labels["skep.network-of"] = "vpn";
        await _store.UpdateAsync(static tx =>
        {
            ServiceSpec spec = tx.Get<Service>("a")!.Spec.Clone();
            spec.Annotations.Name = "vpn";
            spec.Task.Container.CapabilityAdd.Add("CAP_NET_ADMIN");
            tx.Create(new Service { Id = "vpn-id", Spec = spec });
        });

        Update("administrator+secrets", Join);
        Assert.Contains("added capabilities", Assert.Throws<RpcException>(() => Update("operator+secrets", Join)).Status.Detail);
    }

    [Theory]
    [InlineData("skep.privileged", "true")]
    [InlineData("skep.devices", "/dev/fuse")]
    [InlineData("skep.security-opt", "systempaths=unconfined")]
    [InlineData("skep.host-namespaces", "pid")]
    [InlineData("skep.runtime", "nvidia")]
    [InlineData("skep.device-rules", "b *:* rwm")]
    [InlineData("skep.device-requests", "capabilities=gpu")]
    public async Task Only_an_administrator_gives_host_access_or_moves_a_service_that_has_it(string label, string value)
    {
        static void Move(UpdateServiceRequest r) => r.Spec.Task.Placement = new() { Constraints = { "node.role==manager" } };
        Assert.Throws<RpcException>(() => Update("operator+secrets", r => r.Spec.Annotations.Labels[label] = value));
        await ChangeServiceAsync(spec => spec.Annotations.Labels[label] = value);
        await _store.UpdateAsync(static tx => tx.Update(new Service(tx.Get<Service>("a")) { SpecVersion = LabelLevel.Record(1, 3) }));

        Update("operator+secrets", static r => r.Spec.Replicated = new() { Replicas = 9 });
        Update("administrator+secrets", Move);
        Assert.Contains($"the label {label}", Assert.Throws<RpcException>(() => Update("operator+secrets", Move)).Status.Detail);
    }

    [Fact]
    public async Task Viewing_a_task_that_started_with_other_labels_does_not_allow_probes_from_it()
    {
        const string Request = "{'service_id': 'a'}", AlsoViewer = "operator for stage=test, viewer";
        await ChangeServiceAsync(static spec => spec.Annotations.Labels["stage"] = "test");

        // The manager skips the tasks that the user may not view.
        Assert.True(Allows("operator for stage=test", "Why/WhyNetwork", Request));
        Assert.False(Allows(AlsoViewer, "Why/WhyNetwork", Request));

        await _store.UpdateAsync(
            static tx => tx.Update(new SwarmTask(tx.Get<SwarmTask>("a")) { Status = new() { State = TaskState.Shutdown } }));
        Assert.True(Allows(AlsoViewer, "Why/WhyNetwork", Request));
    }

    [Fact]
    public async Task Scaling_keeps_the_payload_of_another_runtime()
    {
        var plugin = new GenericRuntimeSpec { Kind = "plugin", Payload = new() { TypeUrl = "x/y", Value = ByteString.CopyFromUtf8("z") } };
        await ChangeServiceAsync(spec => spec.Task.Generic = plugin);

        Assert.Equal(plugin, Update("operator", static r => r.Spec.Replicated = new() { Replicas = 2 }).Spec.Task.Generic);
    }

    [Fact]
    public void An_update_is_for_the_version_that_the_rule_has_seen() => Assert.Equal(
        StatusCode.Aborted, Assert.Throws<RpcException>(() => Update(AllOfA, static r => r.ServiceVersion.Index++)).StatusCode);

    [Theory]
    [InlineData("registry.test/app:2", "password")]
    [InlineData("registry.test/other:2", null)]
    [InlineData("another.test/app:2", null)]
    public void The_password_of_a_registry_is_never_shown_and_stays_with_its_repository(string image, string? kept) =>
        Assert.Equal(kept, Update(AllOfA, r => r.Spec.Task.Container.Image = image).Spec.Task.Container.PullOptions?.RegistryAuth);

    [GeneratedRegex("/(Create|Update|Deploy|Remove|Put|Set|Change$|Exec|Copy|Forward|Look)")]
    private static partial Regex Change();

    private static IMessage Parse(string method, string request) => CallCatalogue.Get(method).ParseRequest(request.Replace('\'', '"'));

    private Task ChangeServiceAsync(Action<ServiceSpec> change) => _store.UpdateAsync(tx =>
    {
        Service service = tx.Get<Service>("a")!.Clone();
        change(service.Spec);
        tx.Update(service);
    });

    // Reads the service as the API shows it, and sends it back with a change.
    private UpdateServiceRequest Update(string grant, Action<UpdateServiceRequest> change)
    {
        Service shown = MessageJson.Parser.Parse<Service>(MessageJson.Format(_store.Read(static view => view.Get<Service>("a"))!));
        var request = new UpdateServiceRequest { ServiceId = shown.Id, ServiceVersion = shown.Meta.Version, Spec = shown.Spec };
        change(request);
        return (UpdateServiceRequest)Check(grant, "Control/UpdateService", request);
    }

    private bool Allows(string grant, string method, string request)
    {
        try
        {
            Check(grant, method, Parse(method, request));
            return true;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            return false;
        }
    }

    private IMessage Check(string grant, string method, IMessage request)
    {
        As(grant, caller => CallCatalogue.Get(method).Rule.Users.Check(caller, request));
        return request;
    }

    private void As(string grant, Action<Caller> act) =>
        act(new Caller(
            new Person { Name = "ann", Grants = { grant.Split(", ").Select(Grants.Parse) } }, new(), _store.Read(static v => v)));
}
