using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Editing;
using Skep.Specs.Flags;
using Skep.Specs.Notations;
using Skep.V1;

namespace Skep.Specs.Tests.Editing;

public sealed class Edits_of_a_spec
{
    // It has fields that no flag can express, and no restart policy.
    private static readonly ServiceSpec Rare = MessageJson.Parser.Parse<ServiceSpec>("""
        {
          "replicated": { "replicas": 1 },
          "task": {
            "container": {
              "image": "a",
              "healthcheck": { "test": ["CMD", "true"], "interval": "1s" },
              "mounts": [{ "type": "TMPFS", "target": "/a", "tmpfs_options": { "options": "exec", "size_bytes": 1024 } }]
            },
            "placement": { "constraints": ["node.role==worker"], "platforms": [{ "os": "linux" }] }
          }
        }
        """);

    // Values for the property tests. % stands for a random text, # for a random number.
    private static readonly string[] Samples =
    [
        "--image %", "--command %", "--args %", "--env A#=%", "--label k#=x%x", "--container-label k#=v", "--sysctl k#=v", "--user %",
        "--workdir %", "--hostname %", "--group g#", "--stop-signal %", "--stop-grace-period #ms", "--replicas #", "--mode global",
        "--mode replicated-job", "--mode global-job", "--max-concurrent #", "--runtime process", "--gui window", "--gui browser",
        "--cpu-limit 0.#", "--cpu-reservation #", "--memory-limit #k", "--memory-reservation #", "--memory-swap #m", "--memory-swap -1",
        "--memory-swappiness #", "--generic-resources r#=#", "--oom-score-adj -#", "--limit-pids #", "--ulimit nofile=#:-1",
        "--publish #:#/udp", "--publish target=#,mode=host", "--publish target=#,published=#,name=web", "--endpoint-mode dnsrr",
        "--network back", "--network name=front,alias=a#,driver-opt=k=v", "--host h#:10.0.0.1", "--host h#:[::1]", "--dns 10.0.0.2",
        "--dns-search d#", "--dns-option ndots:#", "--mount target=/#,ro,volume-nocopy,volume-driver=d,volume-opt=a=b,volume-label=c=d",
        "--mount type=bind,src=/#,dst=/#,bind-propagation=rshared", "--mount type=tmpfs,dst=/#,tmpfs-size=#k,tmpfs-mode=1770",
        "--secret key", "--secret key:/run/#", "--config source=page,target=/#,uid=#,mode=0400", "--credential-spec config://page",
        "--credential-spec file://f#", "--constraint node.labels.k#!=v", "--placement-pref spread=node.labels.k#",
        "--replicas-max-per-node #", "--restart-condition none", "--restart-condition failure", "--restart-condition any",
        "--restart-delay #s", "--restart-max-attempts #", "--restart-window #m", "--health-cmd %", "--health-interval #s",
        "--health-timeout #s", "--health-start-period #s", "--health-start-interval #s", "--health-retries #", "--no-healthcheck true",
        "--read-only true", "--tty true", "--open-stdin true", "--init false", "--isolation hyperv", "--add-capability C#",
        "--rm-capability D#", "--log-driver local", "--log-opt k#=v", "--privileged true", "--device /dev/d#", "--device /dev/d#:/dev/e#:r",
        "--security-opt no-new-privileges", "--security-opt label=level:s#:c1,c2", "--security-opt seccomp={\"a\":#,\"b\":1}",
        "--security-opt apparmor=p#", "--shm-size #m", "--publish 127.0.0.1:#:#", "--publish [::1]::#/udp",
        "--route h#.example.com:80", "--route *.example.com/p#:80", "--route-certificate key",
        .. ((string[])["update", "rollback"]).SelectMany(kind => (string[])
        [
            $"--{kind}-parallelism 0", $"--{kind}-delay #s", $"--{kind}-monitor #s", $"--{kind}-max-failure-ratio 0.#",
            $"--{kind}-on-failure continue", $"--{kind}-order start-first",
        ]),
    ];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 5)];

    [Fact]
    public void Every_flag_that_sets_part_of_a_spec_has_a_field_or_another_notation()
    {
        string[] otherNotations = ["--bind", "--entrypoint", "--env-file", "--npipe", "--ports", "--tmpfs", "--volume"];
        Assert.Equal(
            ServiceFlags.ForCreate.Select(f => f.Name).Except([.. otherNotations, "--no-resolve-image", "--with-registry-auth"]).Order(),
            Translate(new()).Fields.Select(f => f.Flag).Order());
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_line_and_the_fields_of_a_spec_produce_that_spec_again(int seed)
    {
        var random = new Random(seed);
        for (int round = 0; round < 40; round++)
        {
            TranslateResponse made = RandomSpec(random);

            Assert.Equal(made.Spec, Translate(new() { CommandLine = made.CommandLine }).Spec);
            Assert.Equal(made.Spec, made.CommandLineSpec);
            Assert.All(
                made.Fields.Where(f => f.Values.Count > 0),
                field => Assert.Equal(made.Spec, Translate(new() { Spec = made.Spec, Field = field }).Spec));
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    [Slow]
    public void The_line_of_an_update_has_the_result_that_the_response_states(int seed)
    {
        var random = new Random(seed);
        for (int round = 0; round < 40; round++)
        {
            (ServiceSpec stored, ServiceSpec wanted) = (RandomSpec(random).Spec, RandomSpec(random).Spec);
            TranslateResponse update = Translate(new() { Spec = wanted, Stored = stored });

            Assert.Equal(update.CommandLineSpec, Translate(new() { Stored = stored, CommandLine = update.CommandLine }).Spec);
        }
    }

    [Fact]
    public void The_line_of_an_update_contains_only_what_changes()
    {
        ServiceSpec stored = Create("--name web --image a --args x -e A=1,B=2,C=3 --secret key -p 80:80 --limit-pids 5");
        ServiceSpec wanted = Create("--name web --image a -e A=9,C=3 --secret key:k -p 81:80");

        TranslateResponse update = Translate(new() { Spec = wanted, Stored = stored });

        Assert.Equal(
            "swarmctl service update web --args '' --env-rm B --env-add A=9 --rm-secret key --add-secret key:k --limit-pids 0 "
            + "--publish-rm 80:80 --publish-add 81:80",
            ShellWords.Join(ShellWords.SplitCommandLine(update.CommandLine)));
        Assert.Equal(wanted, update.CommandLineSpec);
    }

    [Fact]
    public void Fields_without_a_flag_survive_an_edit_of_the_line_or_the_form()
    {
        ServiceSpec expected = Rare.Clone();
        expected.Task.Container.Mounts[0].Target = "/b";
        expected.Task.Container.Healthcheck.Interval = null;
        expected.Task.Placement.Constraints.Clear();

        Assert.Equal(expected, Create("--mount type=tmpfs,target=/b,tmpfs-size=1k a", Rare));
        Assert.Equal(expected, Set(Set(Set(Rare, "--mount", "type=tmpfs,target=/b,tmpfs-size=1k"), "--health-interval"), "--constraint"));
        Assert.Empty(Translate(new() { Spec = Rare }).CommandLineSpec.Task.Placement.Platforms);
    }

    [Fact]
    public void A_value_that_its_flag_rejects_survives_an_edit_of_another_field()
    {
        ServiceSpec spec = Create("a");
        spec.Task.Placement = new() { Constraints = { "zone==a" } };

        Assert.Equal(["zone==a"], Set(spec, "--image", "b").Task.Placement.Constraints);
    }

    [Fact]
    public void A_delay_does_not_turn_the_default_policies_into_never_restarting_and_updating_all_tasks_together()
    {
        ServiceSpec spec = Set(Set(Rare, "--restart-delay", "1s"), "--update-delay", "2s");

        Assert.Equal((RestartPolicy.Types.RestartCondition.Any, 1UL), (spec.Task.Restart.Condition, spec.Update.Parallelism));
    }

    [Fact]
    public void Another_runtime_or_mode_drops_only_the_settings_that_do_not_apply_to_it()
    {
        ServiceSpec spec = Create("--image a --command sleep --secret key --replicas 3 --tty");

        Assert.Equal(
            Create("--runtime process --command sleep --secret key --mode global-job"),
            Set(Set(spec, "--runtime", "process"), "--mode", "global-job"));
        Assert.Null(Set(Rare, "--runtime", "process").Task.Container);
    }

    [Theory]
    [InlineData("--replicas 2 --image app:1@sha256:11", "app:1@sha256:11")]
    [InlineData("--image app:2@sha256:11", "app:2")]
    [InlineData("--image app:2@sha256:22", "app:2@sha256:22")]
    public void A_pinned_image_keeps_its_digest_until_its_tag_is_edited(string flags, string image)
    {
        ServiceSpec stored = Create("--name app app:1@sha256:11");
        var request = new TranslateRequest { Spec = stored, Stored = stored, CommandLine = $"docker service update {flags} app" };

        Assert.Equal(image, Translate(request).Spec.Task.Container.Image);
    }

    [Fact]
    public void A_variable_without_a_value_does_not_get_the_value_of_the_server()
    {
        TranslateResponse response = Translate(new() { CommandLine = "swarmctl service create --env PATH a" });

        Assert.Equal(["PATH"], response.Spec.Task.Container.Env);
        Assert.Contains("cannot read your environment", Assert.Single(response.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("swarmctl service create --env-file app.env a", "--env-file is not available in the editor")]
    [InlineData("swarmctl service create --with-registry-auth a", "--with-registry-auth is not available in the editor")]
    [InlineData("swarmctl service create -p 1-1000:1-1000,1-1000:1-1000/udp,5000:1 a", "--publish has more than 2000 entries")]
    [InlineData("swarmctl service create --runtime process --image a", "--image applies only to containers")]
    [InlineData("swarmctl service create -e A=$B a", "only a shell can interpret $")]
    [InlineData("docker run a", "expected a command line that starts with: swarmctl service create")]
    [InlineData("", "expected a command line")]
    public void An_invalid_line_is_rejected_with_the_reason(string line, string reason) =>
        Assert.StartsWith(reason, SpecTranslator.Translate(new() { CommandLine = line }).Error, StringComparison.Ordinal);

    [Fact]
    public void An_oversized_request_is_rejected() => Assert.EndsWith(
        "exceed the limit of 3.0 MiB", SpecTranslator.Translate(new() { CommandLine = new('a', 3 << 20) }).Error, StringComparison.Ordinal);

    [Theory]
    [InlineData(100_000, 1_000, 0)]
    [InlineData(8, 100_000, 0)]
    [InlineData(8, 1, 100_000)]
    public void A_spec_that_would_expand_too_much_is_rejected(int addressLength, int names, int variables)
    {
        var container = new ContainerSpec
        {
            Hosts = { new string('1', addressLength) + string.Concat(Enumerable.Repeat(" a", names)) },
            Env = { Enumerable.Repeat("A=1", variables) },
        };

        TranslateResponse response = SpecTranslator.Translate(new() { Stored = new() { Task = new() { Container = container } } });

        Assert.StartsWith("the editor's limits are 2000 entries", response.Error, StringComparison.Ordinal);
    }

    private static TranslateResponse RandomSpec(Random random)
    {
        const string Characters = "ab ,\"'=\\$\n\e-ü";
        while (true)
        {
            IEnumerable<string> words = random.GetItems(Samples, 12).Select(sample => sample.Split(' ')).Select(sample =>
            {
                string value = string.Concat(sample[1].Select(c =>
                    c == '#' ? $"{random.Next(1, 999)}" : c == '%' ? random.GetString(Characters, random.Next(6)) : $"{c}"));
                bool isList = sample[0] is "--command" or "--args" or "--env" or "--label";
                return $"{sample[0]}={(isList ? CsvLine.Join([value]) : value)}";
            });
            TranslateResponse response = SpecTranslator.Translate(
                WithNames(new() { CommandLine = $"swarmctl service create --name web {ShellWords.Join(words)}" }));
            if (response.Error.Length == 0)
            {
                return response;
            }
            Assert.Matches("applies only to containers|can only be specified|cannot be combined|needs --log-driver", response.Error);
        }
    }

    private static ServiceSpec Create(string flags, ServiceSpec? spec = null) =>
        Translate(new() { Spec = spec, CommandLine = $"swarmctl service create {flags}" }).Spec;

    private static ServiceSpec Set(ServiceSpec spec, string flag, params string[] values) =>
        Translate(new() { Spec = spec, Field = new() { Flag = flag, Values = { values } } }).Spec;

    private static TranslateResponse Translate(TranslateRequest request)
    {
        TranslateResponse response = SpecTranslator.Translate(WithNames(request));
        Assert.Equal("", response.Error);
        return response;
    }

    private static TranslateRequest WithNames(TranslateRequest request)
    {
        request.Secrets.Add(new ObjectName { Id = "s1", Name = "key" });
        request.Configs.Add(new ObjectName { Id = "c1", Name = "page" });
        request.Networks.Add([new ObjectName { Id = "n1", Name = "back" }, new ObjectName { Id = "n2", Name = "front" }]);
        return request;
    }
}
