using Skep.Compose.Model;
using Skep.Compose.Reading;
using Skep.Compose.Schema;
using Skep.Compose.Translation;
using Skep.V1;

namespace Skep.Compose.Tests.Translation;

public sealed class Every_key_of_a_compose_file
{
    // Each key that the translation reads, with a value that is not the default.
    private const string Honored = """
        services:
          web:
            image: nginx
            build: .
            pull_policy: daily
            platform: linux/arm64
            entrypoint: [init]
            command: [serve]
            environment: {A: b}
            labels: {a: b}
            container_name: front
            hostname: www
            working_dir: /app
            user: app
            group_add: [video]
            init: true
            tty: true
            stdin_open: true
            read_only: true
            stop_signal: SIGINT
            stop_grace_period: 1m
            sysctls: {a: b}
            extra_hosts: [a=10.0.0.1]
            dns: 10.0.0.2
            dns_search: example.com
            dns_opt: [rotate]
            cap_add: [CHOWN]
            cap_drop: [KILL]
            logging: {driver: local, options: {a: b}}
            healthcheck: {test: [CMD, ok], interval: 1s, timeout: 2s, start_period: 3s, start_interval: 4s, retries: 5}
            privileged: true
            devices: [{source: /dev/a, target: /dev/b, permissions: r}]
            security_opt: [no-new-privileges]
            isolation: default
            runtime: nvidia
            pid: host
            uts: host
            device_cgroup_rules: ["c 188:* rwm"]
            gpus: [{driver: nvidia, count: 1, capabilities: [utility]}, {device_ids: [GPU-1]}]
            ipc: private
            cgroup: private
            cgroupns_mode: private
            userns_mode: host
            shm_size: 1g
            tmpfs: /tmp
            cpus: 1
            mem_limit: 1g
            mem_reservation: 8m
            memswap_limit: 2g
            mem_swappiness: 1
            pids_limit: 9
            oom_score_adj: 1
            ulimits: {nofile: {soft: 1, hard: 2}}
            restart: always
            scale: 2
            links: ["db:sql"]
            depends_on: {db: {condition: service_healthy, required: false, restart: true}}
            networks:
              back: {aliases: [www2], driver_opts: {com.docker.network.endpoint.sysctls: net.ipv4.conf.IFNAME.log_martians=1}}
              edge:
            ports:
            - {name: dns, target: 53, published: 53, protocol: udp, mode: host}
            secrets: [{source: key, target: k, uid: "1", gid: "2", mode: 0400}, token, shared]
            configs: [{source: text, target: /t, uid: "1", gid: "2", mode: 0400}, file, variable, shared]
            volumes:
            - {type: volume, source: data, target: /a, read_only: true, volume: {nocopy: true, subpath: s, labels: {b: c}}}
            - {type: volume, source: old, target: /b, consistency: cached}
            - {type: bind, source: /c, target: /c, bind: {propagation: shared, recursive: disabled, create_host_path: false}}
            - {type: tmpfs, target: /d, tmpfs: {size: 1m, mode: 0700}}
          db:
            image: postgres
            networks: [back]
            healthcheck: {disable: true}
            deploy:
              replicas: 3
              endpoint_mode: dnsrr
              labels: {a: b}
              placement: {constraints: [node.role==worker], preferences: [{spread: node.labels.zone}], max_replicas_per_node: 1}
              restart_policy: {condition: on-failure, delay: 1s, max_attempts: 2, window: 3s}
              update_config: &update
                {parallelism: 2, delay: 1s, monitor: 2s, failure_action: continue, max_failure_ratio: 0.5, order: start-first}
              rollback_config: *update
              resources:
                limits: {cpus: 1, memory: 1g, pids: 9}
                reservations:
                  cpus: 1
                  memory: 8m
                  generic_resources: [{discrete_resource_spec: {kind: gpu, value: 1}}]
                  devices: [{driver: nvidia, count: 1, capabilities: [gpu]}, {device_ids: [GPU-1], capabilities: [gpu]}]
          resolver:
            image: unbound
            networks: {back: {ipv4_address: 10.1.0.53, ipv6_address: "fd00::53"}}
          agent:
            image: agent
            network_mode: bridge
            cpu_quota: 1000
            cpu_period: 2000
            ports: [{target: 80, host_ip: 127.0.0.1}]
            deploy: {mode: global}
        networks:
          back:
            name: rear
            driver: bridge
            driver_opts: {com.docker.network.driver.mtu: 1400}
            labels: {a: b}
            internal: true
            attachable: true
            enable_ipv4: true
            enable_ipv6: true
            ipam:
              driver: default
              config: [{subnet: 10.1.0.0/16, ip_range: 10.1.1.0/24, gateway: 10.1.0.9, aux_addresses: {a: 10.1.0.8}}, {subnet: "fd00::/64"}]
          edge: {external: true}
        volumes:
          data: {name: d, driver: local, driver_opts: {type: nfs}, labels: {a: b}}
          old: {external: true}
        secrets:
          key: {name: k, file: f, labels: {a: b}, template_driver: golang}
          token: {environment: V}
          shared: {external: true}
        configs:
          text: {name: t, content: text, labels: {a: b}, template_driver: golang}
          file: {file: f}
          variable: {environment: V}
          shared: {external: true}
        """;

    // The reader applies these, or they request nothing.
    private static readonly string[] WithoutTranslation =
    [
        "name", "version", "include", "services.*.env_file", "services.*.label_file", "services.*.extends", "services.*.profiles",
        "services.*.expose", "services.*.volumes.cluster", "volumes.*.x-cluster-spec",
    ];

    // Only the default is valid for these, and other tests show that another value is an error.
    private static readonly string[] OnlyDefault = ["networks.*.driver", "networks.*.enable_ipv4", "networks.*.ipam.driver"];

    private static readonly ProjectFiles Files =
        new ProjectFiles().With("compose.yaml", Honored).With("Dockerfile", "").With("f", "f").With(".env", "V=v");
    private static readonly ComposeProject Project = Read();

    public static TheoryData<string> Unsupported => [.. UnsupportedKeys.Ignored.Keys, .. UnsupportedKeys.Refused.Keys];

    [Fact]
    public void That_the_reader_knows_is_honored_or_has_a_message_of_its_own()
    {
        HashSet<string> honored = [.. Removals(Project.Root, FileSchema.File, "").Select(static removal => removal.Pattern)];
        string[] others = [.. WithoutTranslation, .. UnsupportedKeys.Ignored.Keys, .. UnsupportedKeys.Refused.Keys];

        Assert.Empty(Patterns(FileSchema.File, "").Where(pattern => !honored.Contains(pattern) && !others.Contains(pattern)
            && !others.Except(honored).Append("services.*.build").Any(other => pattern.StartsWith(other + ".", StringComparison.Ordinal))));
        Assert.Empty(others.Except(Patterns(FileSchema.File, "")));
    }

    [Fact]
    public void That_is_honored_changes_the_result()
    {
        TranslateComposeResponse complete = Translate(Project.Root);

        Assert.True(complete.Stack is not null, $"{complete.Problems}");
        Assert.Empty(Removals(Project.Root, FileSchema.File, "")
            .Where(static removal => !removal.Pattern.StartsWith("services.*.build.", StringComparison.Ordinal))
            .GroupBy(static removal => removal.Pattern, removal => Translate((MapNode)removal.Without).Equals(complete))
            .Where(static unchanged => unchanged.All(static same => same)).Select(static unchanged => unchanged.Key)
            .Except([.. WithoutTranslation, .. OnlyDefault]));
    }

    [Theory]
    [MemberData(nameof(Unsupported))]
    public void That_is_not_supported_is_reported_with_its_line(string pattern)
    {
        bool isIgnored = UnsupportedKeys.Ignored.TryGetValue(pattern, out string? instead);

        // Options of binds are unsupported only for a relative path, and those of a type of mount only for the other types.
        ComposeProject project = pattern.Split('.') is [.., "bind", not "selinux"]
            ? Project with { Root = (MapNode)WithRelativeBind(Project.Root) }
            : Project;

        Assert.Contains(
            Translate((MapNode)With(project.Root, pattern.Split('.')), project).Problems,
            problem => problem is { File: "other.yaml", Line: 7 } && problem.IsError != isIgnored
                && problem.Message.EndsWith(instead ?? UnsupportedKeys.Refused[pattern], StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("future")]
    [InlineData("services.*.future")]
    [InlineData("services.*.deploy.resources.limits.future")]
    [InlineData("services.*.volumes.tmpfs.future")]
    [InlineData("networks.*.ipam.config.future")]
    public void That_the_translation_does_not_know_is_an_error(string pattern) => Assert.Contains(
        Translate((MapNode)With(Project.Root, pattern.Split('.'))).Problems,
        static problem => problem is { IsError: true, Line: 7 }
            && problem.Message.Contains("future: not supported", StringComparison.Ordinal));

    [Fact]
    public void That_is_not_honored_is_named_in_the_reference()
    {
        string page = File.ReadAllText(Path.Combine(Repository.Root, "docs/reference/compose.md"));
        string Section(string title) => page.Split($"# {title}\n")[1].Split("\n#")[0];
        bool IsIn(string section, string pattern) => pattern.StartsWith("services.", StringComparison.Ordinal)
            ? Section(section).Contains($"`{pattern["services.*.".Length..]}`", StringComparison.Ordinal)
            : Section("Top-level keys").Contains($"`{pattern}`", StringComparison.Ordinal);

        Assert.All(UnsupportedKeys.Ignored.Keys, pattern => Assert.True(IsIn("Warnings", pattern)));
        Assert.All(UnsupportedKeys.Refused.Keys, pattern => Assert.True(IsIn("Errors", pattern)));
        Assert.All(ServiceSchema.Service.Keys.Keys, key => Assert.Matches($"`{key}[`:]", page));
    }

    private static ComposeProject Read()
    {
        var problems = new Problems();
        return ComposeReader.Read(new(Files, Files.Directory), problems)
            ?? throw new InvalidOperationException(string.Join('\n', problems.All));
    }

    private static TranslateComposeResponse Translate(MapNode root, ComposeProject? project = null)
    {
        var problems = new Problems();
        List<ImageBuild> builds = [];
        StackSpec? stack = StackTranslator.Translate((project ?? Project) with { Root = root }, Files, problems, builds);
        builds.ForEach(build => problems.Warning(build.At, string.Join(' ', build.Arguments)));
        stack?.Locations.Clear();
        return new() { Stack = stack, Problems = { problems.All } };
    }

    private static string Below(string pattern, string key) => $"{pattern}.{key}".TrimStart('.');

    private static IEnumerable<string> Patterns(Shape shape, string pattern) => shape switch
    {
        ObjectShape known => known.Keys.SelectMany(key => Patterns(key.Value, Below(pattern, key.Key)).Prepend(Below(pattern, key.Key))),
        MapShape map => Patterns(map.Value, Below(pattern, "*")),
        ListShape list => Patterns(list.Item, pattern),
        _ => [],
    };

    /// <summary>For each key of the schema below a node: the node without that key.</summary>
    private static IEnumerable<(string Pattern, ComposeNode Without)> Removals(ComposeNode node, Shape shape, string pattern)
    {
        if (node is ListNode list && shape is ListShape items)
        {
            return list.Items.SelectMany(item => Removals(item, items.Item, pattern).Select(removal => (
                removal.Pattern,
                (ComposeNode)new ListNode(list.At, [.. list.Items.Select(other => other == item ? removal.Without : other)]))));
        }
        return node is not MapNode map ? [] : map.Entries.SelectMany(entry =>
        {
            string below = Below(pattern, shape is MapShape ? "*" : entry.Key);
            Shape inner = shape is MapShape names ? names.Value : ((ObjectShape)shape)[entry.Key];
            return Removals(entry.Value, inner, below).Select(removal => (removal.Pattern, Replace(map, entry.Key, removal.Without)))
                .Concat(shape is MapShape ? [] : [(below, Replace(map, entry.Key, null))]);
        });
    }

    private static ComposeNode Replace(MapNode map, string key, ComposeNode? value)
    {
        var entries = map.Entries.Where(entry => entry.Key != key).ToDictionary();
        _ = value is not null && entries.TryAdd(key, value);
        return map with { Entries = entries };
    }

    /// <summary>Adds a key at line 7 of another file, wherever its enclosing keys exist.</summary>
    private static ComposeNode With(ComposeNode node, string[] path) => (node, path) switch
    {
        (ListNode list, _) => list with { Items = [.. list.Items.Select(item => With(item, path))] },
        (MapNode map, ["*", .. var rest]) => map with { Entries = map.Entries.ToDictionary(e => e.Key, e => With(e.Value, rest)) },
        (MapNode map, [var key]) => Replace(map, key, new ScalarNode(new("other.yaml", 7), "value")),
        (MapNode map, [var key, .. var rest]) when map[key] is { } inner => Replace(map, key, With(inner, rest)),
        _ => node,
    };

    private static ComposeNode WithRelativeBind(ComposeNode node) => node switch
    {
        ScalarNode { Text: "/c" } source => source with { Base = PathBase.Project },
        ListNode list => list with { Items = [.. list.Items.Select(WithRelativeBind)] },
        MapNode map => map with { Entries = map.Entries.ToDictionary(static e => e.Key, static e => WithRelativeBind(e.Value)) },
        _ => node,
    };
}
