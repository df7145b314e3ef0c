using Docker.Swarmkit.V1;
using Skep.Compose.Translation;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Specs.Templates;
using Skep.V1;
using Restart = Docker.Swarmkit.V1.RestartPolicy.Types.RestartCondition;

namespace Skep.Compose.Tests.Translation;

public sealed class A_translated_service
{
    [Fact]
    public void Is_a_job_if_a_service_of_an_inactive_profile_waits_for_it() => Assert.NotNull(Translated.OfWeb(
        "", rest: "  app: {image: x, profiles: [app], depends_on: {web: {condition: service_completed_successfully}}}").Web.ReplicatedJob);

    [Fact]
    public void Keeps_a_lone_dash_inside_brackets()
    {
        var result = Translated.OfWeb("command: [wget, -O, -, 'a, -, b', -]\ncpu_shares: 2");

        Assert.Equal(["wget", "-O", "-", "a, -, b", "-"], result.Container.Args);
        Assert.StartsWith("compose.yaml:5: ", Assert.Single(result.Warnings));
    }

    [Fact]
    public void Of_a_pasted_file_warns_that_its_tag_is_not_pulled_again() => Assert.StartsWith(
        "services.web.pull_policy: ignored: the console resolves only new tags",
        Assert.Single(PastedFile.Translate(new() { Text = "services: {web: {image: x, pull_policy: always}}" }).Problems).Message);

    [Fact]
    public void Has_Dockers_name_labels_and_default_network()
    {
        var result = Translated.OfWeb("");

        Assert.Empty(result.Problems);
        Assert.Equal(["com.docker.stack.image=nginx", "com.docker.stack.namespace=shop"], Pairs(result.Web.Annotations.Labels));
        NetworkSpec network = Assert.Single(result.Stack.Networks);
        Assert.Equal(
            ("shop_default", "overlay", "shop"),
            (network.Annotations.Name, network.DriverConfig.Name, StackLabels.StackOf(network.Annotations)));
    }

    // The values are those that Docker's command line 29.5 sends. Any difference would replace the tasks.
    [Fact]
    public void Has_the_task_spec_of_docker_stack_deploy() => Assert.Equal(
        new()
        {
            Container = new() { Image = "nginx:latest", Labels = { [StackLabels.Namespace] = "shop" }, Privileges = new() },
            Resources = new(),
            Placement = new(),
            Networks = { new NetworkAttachmentConfig { Target = "shop_default", Aliases = { "web" } } },
        },
        Translated.OfWeb("").Web.Task);

    [Fact]
    public void Is_refused_before_a_short_file_grows_without_bounds()
    {
        string labels = $"volumes: {{data: {{labels: {{a: {new string('x', 100_000)}}}}}}}";
        string Repeat(int count, Func<int, string> item) => string.Join(", ", Enumerable.Range(0, count).Select(item));

        Assert.Contains(
            "the mounts exceed", Assert.Single(Translated.OfWeb($"volumes: [{Repeat(99, i => $"'data:/{i}'")}]", rest: labels).Errors));
        Assert.Contains(
            "the services exceed 4 MiB",
            Assert.Single(Translated.Of($"services: {{{Repeat(99, i => $"s{i}: {{image: x, volumes: ['data:/d']}}")}}}\n{labels}").Errors));
        Assert.Contains("at most 256", Assert.Single(Translated.OfWeb("ports: ['127.0.0.1:1-999:1-999']").Errors));
        string bound = Repeat(101, i => $"s{i}: {{image: x, ports: ['127.0.0.1::1-20']}}");
        Assert.Contains("more than 2000", Assert.Single(Translated.Of($"services: {{{bound}}}").Errors));
    }

    [Fact]
    public void Leaves_restarts_updates_and_the_number_of_replicas_to_the_manager()
    {
        var result = Translated.OfWeb("");

        Assert.Null(result.Web.Update);
        Assert.Null(result.Web.Task.Restart);
        Assert.Equal((1UL, true), (result.Web.Replicated.Replicas, result.Service("web").KeepsReplicas));
    }

    [Theory]
    [InlineData("scale: 3", 3)]
    [InlineData("deploy: {replicas: 0}", 0)]
    public void Has_the_replicas_of_the_file(string keys, ulong replicas)
    {
        StackService service = Translated.OfWeb(keys).Service("web");

        Assert.Equal((replicas, false), (service.Spec.Replicated.Replicas, service.KeepsReplicas));
    }

    [Fact]
    public void Is_the_same_whatever_the_order_of_the_keys()
    {
        StackSpec one = Translated.Of(
            "services: {b: {image: x, environment: {B: 1, A: 2}, ports: [81:81, 80:80], networks: [n, m]}, a: {image: x}}\n"
            + "networks: {n: {}, m: {}}").Stack;
        StackSpec other = Translated.Of(
            "services: {a: {image: x}, b: {networks: [m, n], ports: [80:80, 81:81], environment: [A=2, B=1], image: x}}\n"
            + "networks: {m: {}, n: {}}").Stack;

        Assert.Equal(one, other);
        Assert.Equal(["A=2", "B=1"], one.Services[1].Spec.Task.Container.Env);
    }

    [Fact]
    public void Runs_the_entrypoint_as_its_command_and_the_command_as_its_arguments()
    {
        ContainerSpec container = Translated.OfWeb("entrypoint: /init -v\ncommand: serve 'a b'").Container;

        Assert.Equal(["/init", "-v"], container.Command);
        Assert.Equal(["serve", "a b"], container.Args);
        Assert.Equal([""], Translated.OfWeb("entrypoint: ''\ncommand: sh").Container.Command);
        Assert.Contains("write that under command", Assert.Single(Translated.OfWeb("entrypoint: []").Errors));
    }

    [Theory]
    [InlineData("always", Restart.Any, 0)]
    [InlineData("unless-stopped", Restart.Any, 0)]
    [InlineData("'no'", Restart.None, 0)]
    [InlineData("on-failure:5", Restart.OnFailure, 5)]
    [InlineData("always\ndeploy: {restart_policy: {condition: on-failure, max_attempts: 2}}", Restart.OnFailure, 2)]
    [InlineData("'no'\ndeploy: {restart_policy: {condition: always}}", Restart.Any, 0)]
    public void Restarts_as_the_file_says(string value, Restart condition, ulong attempts) =>
        Assert.Equal(new() { Condition = condition, MaxAttempts = attempts }, Translated.OfWeb($"restart: {value}").Web.Task.Restart);

    [Theory]
    [InlineData("", Restart.OnFailure, 3, 0)]
    [InlineData("restart: on-failure", Restart.OnFailure, 3, 0)]
    [InlineData("restart: on-failure:7", Restart.OnFailure, 7, 0)]
    [InlineData("restart: 'no'", Restart.None, 0, 0)]
    [InlineData("restart: always", Restart.OnFailure, 3, 1)]
    [InlineData("deploy: {update_config: {order: start-first}}", Restart.OnFailure, 3, 1)]
    public void Is_a_job_with_bounded_retries_if_another_waits_for_its_completion(
        string keys, Restart condition, ulong attempts, int warnings)
    {
        var result = Translated.OfWeb(keys, rest: "  app: {image: app, depends_on: {web: {condition: service_completed_successfully}}}");

        Assert.Equal(new() { MaxConcurrent = 1, TotalCompletions = 1 }, result.Web.ReplicatedJob);
        Assert.Equal(new() { Condition = condition, MaxAttempts = attempts }, result.Web.Task.Restart);
        Assert.Equal(warnings, result.Warnings.Count);
        Assert.Equal(
            [new StackDependency { Service = "shop_web", Condition = StackDependency.Types.Condition.Completed }],
            result.Service("app").DependsOn);
    }

    [Fact]
    public void Depends_on_the_active_services_that_it_names_or_links()
    {
        var result = Translated.OfWeb(
            "links: [cache]\ndepends_on:\n  db: {condition: service_healthy, restart: true}\n"
            + "  debug: {condition: service_started, required: false}",
            rest: "  db: {image: db}\n  cache: {image: cache}\n  debug: {image: debug, profiles: [dev]}");

        Assert.Equal(
            [("shop_cache", StackDependency.Types.Condition.Started), ("shop_db", StackDependency.Types.Condition.Healthy)],
            result.Service("web").DependsOn.Select(static d => (d.Service, d.Condition)));
        Assert.True(result.Service("web").DependsOn[1].Restart);
        Assert.Equal(["shop_debug"], result.Stack.InactiveServices);
    }

    [Theory]
    [InlineData("cpus: 0.1\nmem_limit: 1.5g\nmem_reservation: 64m\npids_limit: 9")]
    [InlineData("cpu_quota: 5000\ncpu_period: 50000\nmem_limit: 1536m\nmem_reservation: 64m\npids_limit: 9")]
    [InlineData("deploy: {resources: {limits: {cpus: '0.1', memory: 1.5g, pids: 9}, reservations: {memory: 64m}}}")]
    public void Has_the_same_resources_in_both_dialects(string keys)
    {
        var result = Translated.OfWeb(keys);

        Assert.Equal(
            new() { Limits = new() { NanoCpus = 100_000_000, MemoryBytes = 1536L << 20 }, Reservations = new() { MemoryBytes = 64 << 20 } },
            result.Web.Task.Resources);
        Assert.Equal(9, result.Container.PidsLimit);
    }

    [Fact]
    public void May_swap_the_difference_between_its_two_memory_limits()
    {
        Assert.Equal(512 << 20, Translated.OfWeb("mem_limit: 512m\nmemswap_limit: 1g").Web.Task.Resources.SwapBytes);
        Assert.Contains("set mem_limit", Assert.Single(Translated.OfWeb("memswap_limit: 1g").Errors));
    }

    [Fact]
    public void Updates_one_task_at_a_time_unless_the_file_says_otherwise()
    {
        Assert.Equal(1UL, Translated.OfWeb("deploy: {update_config: {delay: 1s}}").Web.Update.Parallelism);
        Assert.Equal(0UL, Translated.OfWeb("deploy: {update_config: {parallelism: 0}}").Web.Update.Parallelism);
    }

    [Fact]
    public void Has_the_labels_for_Traefik_and_Skep_from_either_key()
    {
        var result = Translated.OfWeb(
            "labels: {traefik.enable: 'true', traefik.tags: a, skep.volumes: per-node, owner: ada}\ndeploy: {labels: {traefik.tags: b}}");

        Assert.Equal(
            ["skep.volumes=per-node", "traefik.enable=true", "traefik.tags=b"],
            Pairs(result.Web.Annotations.Labels).Where(static label => !label.StartsWith("com.", StringComparison.Ordinal)));
        Assert.Equal("ada", result.Container.Labels["owner"]);
        Assert.Contains("traefik.tags: applies only to the containers", Assert.Single(result.Warnings));
    }

    [Fact]
    public void Warns_of_a_route_without_a_port_unless_the_image_may_have_it()
    {
        const string route = "deploy:\n  labels:\n  - traefik.http.routers.a.rule=Host(`a`)";

        Assert.Empty(Translated.OfWeb("labels:\n- traefik.http.routers.a.rule=Host(`a`)").Warnings);
        Assert.Contains("loadbalancer.server.port", Assert.Single(Translated.OfWeb(route).Warnings));
        Assert.Empty(Translated.OfWeb(route + "\n  - traefik.http.services.a.loadbalancer.server.port=80").Warnings);
    }

    [Theory]
    [InlineData("expose: [80]", "shop_web=80")]
    [InlineData("expose: [80/tcp]\nports: ['8080:80', '53:53/udp']", "shop_web=80")]
    [InlineData("ports: ['8080:80']\ndeploy: {labels: [traefik.http.services.a.loadbalancer.passhostheader=true]}", "a=80")]
    [InlineData("expose: [80]\ndeploy: {labels: [traefik.http.services.a.loadbalancer.server.port=81]}", "a=81")]
    [InlineData("expose: [80, 81]", "")]
    public void Gives_Traefik_its_only_port(string keys, string ports) => Assert.Equal(
        ports,
        string.Join(' ', Translated.OfWeb($"labels:\n- traefik.http.routers.a.rule=Host(`a`)\n{keys}").Web.Annotations.Labels
            .Where(static l => l.Key.EndsWith(".port", StringComparison.Ordinal)).Select(static l => $"{l.Key.Split('.')[3]}={l.Value}")));

    [Theory]
    [InlineData("labels: [skep.route=a.com:80, skep.route-certificate=tls]", "shop_tls")]
    [InlineData("deploy: {labels: {skep.route-certificate: tls}}", "shop_tls")]
    [InlineData("labels: [skep.route-certificate=existing]", "existing")]
    public void Names_a_certificate_of_the_file_or_the_cluster_without_mounting_it(string keys, string name)
    {
        var result = Translated.OfWeb(keys, new ProjectFiles().With("tls.pem", "key"), "secrets: {tls: {file: tls.pem}}");

        Assert.Equal(name, result.Web.Annotations.Labels["skep.route-certificate"]);
        Assert.Equal(name == "existing" ? [] : [name], result.Stack.Secrets.Select(static s => s.Annotations.Name));
        Assert.Empty(result.Container.Secrets);
        Assert.Equal([StackLabels.Namespace], result.Container.Labels.Keys);
    }

    [Fact]
    public void Cannot_claim_another_stack() =>
        Assert.Equal("shop", StackLabels.StackOf(Translated.OfWeb("deploy: {labels: [com.docker.stack.namespace=bank]}").Web.Annotations));

    [Theory]
    [InlineData("{{ name }}", "{{ name }}")]
    [InlineData("{{{ a }}} {{", "{{{ a }}} {{")]
    [InlineData("{{.Name}}", "{{.Name}}")]
    [InlineData("{{ 1 }}", "{{ 1 }}")]
    [InlineData("{{ .Node.Hostnme }}", "{{ .Node.Hostnme }}")]
    [InlineData("n{{.Task.Slot}}-{{ .Node.Hostname }}", "n2-node-1")]
    [InlineData("{{\"{{\"}} a }}", "{{ a }}")]
    public void Expands_only_templates_that_are_meant_for_Swarm(string value, string inContainer)
    {
        ContainerSpec container = Translated.OfWeb($"environment: {{A: '{value}'}}").Container;

        SpecTemplates.Expand(container, new(new() { Slot = 2 }, new() { Hostname = "node-1" }));

        Assert.Equal([$"A={inContainer}"], container.Env);
    }

    [Fact]
    public void Has_its_host_options()
    {
        var result = Translated.OfWeb("privileged: true\ndevices: [/dev/dri, '/dev/a:/dev/b:r']\nshm_size: 1g");
        var confined = Translated.OfWeb(
            "security_opt: ['no-new-privileges:true', 'seccomp=./strict.json']", new ProjectFiles().With("strict.json", "{}"));
        var labels = SkepLabels.Requested(result.Web);

        Assert.True(labels.IsPrivileged);
        Assert.Equal(["/dev/dri", "/dev/a:/dev/b:r"], labels.DeviceMappings.Select(static device => $"{device}"));
        Assert.Equal(
            ["no-new-privileges", "seccomp={}"], HostOptions.SecurityOptionsOf(confined.Container, SkepLabels.Requested(confined.Web)));
        Assert.Equal([("/dev/shm", 1L << 30)], result.Container.Mounts.Select(static m => (m.Target, m.TmpfsOptions.SizeBytes)));
        Assert.Equal("compose.yaml:4", StackLocations.Of(result.Stack, "service", "shop_web", "annotations.labels.skep.privileged"));
    }

    [Fact]
    public void Has_capabilities_as_Docker_writes_them()
    {
        ContainerSpec container = Translated.OfWeb("cap_add: [net_admin, CHOWN]\ncap_drop: [KILL, ALL]").Container;

        Assert.Equal(["CAP_CHOWN", "CAP_NET_ADMIN"], container.CapabilityAdd);
        Assert.Equal(["ALL"], container.CapabilityDrop);
    }

    [Theory]
    [InlineData("linux/arm64/v8", "arm64")]
    [InlineData("linux/arm/v7", "armv7l")]
    [InlineData("amd64", "amd64")]
    public void Is_placed_on_its_platform(string platform, string architecture) => Assert.Equal(
        [new Platform { Os = "linux", Architecture = architecture }],
        Translated.OfWeb($"platform: {platform}").Web.Task.Placement.Platforms);

    [Fact]
    public void Uses_its_image_or_that_of_the_cluster_if_nothing_is_built()
    {
        Assert.Equal("nginx:latest", Translated.OfWeb("build: .").Container.Image);
        Assert.Equal("skep.internal/shop-web:latest", Translated.Of("services:\n  web:\n    build: .").Container.Image);
    }

    [Fact]
    public void Cannot_be_built_from_a_pasted_file()
    {
        Skep.V1.TranslateComposeResponse pasted =
            Skep.Compose.Translation.PastedFile.Translate(new() { Text = "services:\n  web:\n    build: ." });

        Assert.Null(pasted.Stack);
        Assert.StartsWith("services.web.build: a pasted file cannot be built", Assert.Single(pasted.Problems).Message);
    }

    [Theory]
    [InlineData("ipc: 'container:db'", "cannot share this namespace")]
    [InlineData("devices: [nvidia.com/gpu=all]", "absolute paths")]
    [InlineData("security_opt: ['seccomp=none.json']", "cannot read ./none.json")]
    [InlineData("mem_limit: 1k", "at least 4MiB")]
    [InlineData("labels: {skep.volumes: shared}", "expected per-node")]
    [InlineData("deploy: {placement: {constraints: [node.rol == manager]}}", "did you mean node.role")]
    [InlineData("deploy: {update_config: {failure_action: stop}}", "expected pause or continue or rollback")]
    public void Is_refused_at_the_line_of_a_value_that_cannot_work(string keys, string reason)
    {
        string error = Assert.Single(Translated.OfWeb(keys).Errors);

        Assert.StartsWith("compose.yaml:4: services.web.", error);
        Assert.Contains(reason, error);
    }

    [Fact]
    public void Gets_a_valid_name_or_an_error_that_shows_the_name()
    {
        Assert.Equal(["my.app"], Translated.Of("services: {my.app: {image: x}}").Service("my-app").Spec.Task.Networks[0].Aliases);
        Assert.Contains("the same name, shop_a-b", Assert.Single(Translated.Of("services: {a.b: {image: x}, a-b: {image: x}}").Errors));

        string key = new('a', 60);
        ServiceSpec[] specs =
            [.. Translated.Of($"services: {{{key}1: {{image: x}}, {key}2: {{image: x}}}}").Stack.Services.Select(static s => s.Spec)];
        Assert.All(specs, static spec => Assert.Matches("^shop_a{49}-[0-9a-f]{8}$", spec.Annotations.Name));
        Assert.Equal([$"{key}1", $"{key}2"], specs.Select(static spec => spec.Task.Networks[0].Aliases.Single()));
    }

    [Theory]
    [InlineData("endpoint.ports[0].published_port", 6)]
    [InlineData("endpoint.ports[1]", 5)]
    [InlineData("endpoint.ports[10]", 4)]
    [InlineData("task.container.image", 3)]
    [InlineData("task.force_update", 2)]
    [InlineData("", 2)]
    public void Knows_the_line_of_each_field(string field, int line)
    {
        StackSpec stack = Translated.OfWeb("ports:\n- 443:443\n- 80:80").Stack;

        Assert.Equal($"compose.yaml:{line}", StackLocations.Of(stack, "service", "shop_web", field));
        Assert.Null(StackLocations.Of(stack, "service", "shop_other", field));
    }

    private static IEnumerable<string> Pairs(IDictionary<string, string> labels) =>
        labels.Select(static label => $"{label.Key}={label.Value}").Order(StringComparer.Ordinal);
}
