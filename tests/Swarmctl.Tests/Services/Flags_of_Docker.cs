using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Services;

/// <summary>
/// What Docker's users give <c>service create</c>, and the spec that comes of it. Words of a command line are separated by |
/// here.
/// </summary>
public sealed class Flags_of_Docker : IAsyncLifetime
{
    private readonly FakeManager _manager = new();
    private readonly string _directory = Directory.CreateTempSubdirectory("swarmctl-docker-").FullName;

    public async ValueTask InitializeAsync()
    {
        await _manager.StartAsync();
        _manager.Control.Secrets.Add(new Secret { Id = "secret-id", Spec = new() { Annotations = new() { Name = "pw" } } });
        _manager.Control.Configs.Add(new Config { Id = "config-id", Spec = new() { Annotations = new() { Name = "conf" } } });
        _manager.Control.Networks.Add(new Network { Id = "net-a", Spec = new() { Annotations = new() { Name = "a" } } });
        _manager.Control.Networks.Add(new Network { Id = "net-b", Spec = new() { Annotations = new() { Name = "b" } } });
    }

    public async ValueTask DisposeAsync()
    {
        await _manager.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData("-p|8080:80", """{ "endpoint": { "ports": [ { "target_port": 80, "published_port": 8080 } ] } }""")]
    [InlineData(
        "--publish|80|--publish|53:53/udp",
        """{ "endpoint": { "ports": [ { "target_port": 80 }, { "target_port": 53, "published_port": 53, "protocol": "UDP" } ] } }""")]
    [InlineData(
        "--publish|7000-7001:80-81",
        """{ "endpoint": { "ports": [ { "target_port": 80, "published_port": 7000 }, { "target_port": 81, "published_port": 7001 } ] } }""")]
    [InlineData(
        "--publish|published=8080,target=80,protocol=tcp,mode=host",
        """{ "endpoint": { "ports": [ { "target_port": 80, "published_port": 8080, "publish_mode": "HOST" } ] } }""")]
    [InlineData("--endpoint-mode|dnsrr", """{ "endpoint": { "mode": "DNSRR" } }""")]
    [InlineData(
        "--health-cmd|curl -f localhost|--health-interval|5s|--health-timeout|1s|--health-retries|3|--health-start-period|1m",
        """{ "task": { "container": { "healthcheck": { "test": [ "CMD-SHELL", "curl -f localhost" ], "interval": "5s", "timeout": "1s", "retries": 3, "start_period": "60s" } } } }""")]
    [InlineData("--no-healthcheck", """{ "task": { "container": { "healthcheck": { "test": [ "NONE" ] } } } }""")]
    [InlineData(
        "--mode|replicated-job|--replicas|5|--max-concurrent|2",
        """{ "replicated_job": { "total_completions": 5, "max_concurrent": 2 }, "task": { "restart": { "condition": "ON_FAILURE" } } }""")]
    [InlineData(
        "--mode|replicated-job",
        """{ "replicated_job": { "total_completions": 1, "max_concurrent": 1 }, "task": { "restart": { "condition": "ON_FAILURE" } } }""")]
    [InlineData(
        "--mode|global-job|--restart-condition|on-failure",
        """{ "global_job": { }, "task": { "restart": { "condition": "ON_FAILURE" } } }""")]
    [InlineData(
        "--update-monitor|30s|--update-max-failure-ratio|0.25|--update-failure-action|rollback",
        """{ "update": { "parallelism": 1, "monitor": "30s", "max_failure_ratio": 0.25, "failure_action": "ROLLBACK" } }""")]
    [InlineData(
        "--rollback-monitor|30s|--rollback-max-failure-ratio|1",
        """{ "rollback": { "parallelism": 1, "monitor": "30s", "max_failure_ratio": 1 } }""")]
    [InlineData("--update-delay|10s", """{ "update": { "parallelism": 1, "delay": "10s" } }""")]
    [InlineData(
        "--stop-signal|SIGINT|--read-only|--group|audio|--limit-pids|100|--isolation|hyperv",
        """{ "task": { "container": { "stop_signal": "SIGINT", "read_only": true, "groups": [ "audio" ], "pidsLimit": 100, "isolation": "ISOLATION_HYPERV" } } }""")]
    [InlineData(
        "--dns|1.1.1.1|--dns-search|example.org|--dns-option|ndots:2",
        """{ "task": { "container": { "dns_config": { "nameservers": [ "1.1.1.1" ], "search": [ "example.org" ], "options": [ "ndots:2" ] } } } }""")]
    [InlineData(
        "--host|db:10.0.0.5|--host|six:[2001:db8::1]",
        """{ "task": { "container": { "hosts": [ "10.0.0.5 db", "2001:db8::1 six" ] } } }""")]
    [InlineData(
        "--secret|source=pw,target=token,uid=1000,gid=1001,mode=0400",
        """{ "task": { "container": { "secrets": [ { "secret_id": "secret-id", "secret_name": "pw", "file": { "name": "token", "uid": "1000", "gid": "1001", "mode": 256 } } ] } } }""")]
    [InlineData(
        "--config|src=conf,mode=440",
        """{ "task": { "container": { "configs": [ { "config_id": "config-id", "config_name": "conf", "file": { "name": "conf", "uid": "0", "gid": "0", "mode": 288 } } ] } } }""")]
    [InlineData(
        "--placement-pref|spread=node.labels.zone",
        """{ "task": { "placement": { "preferences": [ { "spread": { "spread_descriptor": "node.labels.zone" } } ] } } }""")]
    [InlineData(
        "--mount|type=bind,source=/srv,target=/data,readonly,bind-propagation=rslave",
        """{ "task": { "container": { "mounts": [ { "type": "BIND", "source": "/srv", "target": "/data", "readonly": true, "bind_options": { "propagation": "RSLAVE" } } ] } } }""")]
    [InlineData(
        "--mount|src=data,dst=/data,volume-driver=nfs,\"volume-opt=o=addr=1.2.3.4,rw\",volume-label=a=b,volume-nocopy",
        """{ "task": { "container": { "mounts": [ { "type": "VOLUME", "source": "data", "target": "/data", "volume_options": { "nocopy": true, "labels": { "a": "b" }, "driver_config": { "name": "nfs", "options": { "o": "addr=1.2.3.4,rw" } } } } ] } } }""")]
    [InlineData(
        "--mount|type=tmpfs,target=/run,tmpfs-size=64m,tmpfs-mode=1770",
        """{ "task": { "container": { "mounts": [ { "type": "TMPFS", "target": "/run", "tmpfs_options": { "size_bytes": 67108864, "mode": 1016 } } ] } } }""")]
    [InlineData(
        "--sysctl|net.core.somaxconn=1024|--container-label|a=b|-l|c=d",
        """{ "annotations": { "labels": { "c": "d" } }, "task": { "container": { "sysctls": { "net.core.somaxconn": "1024" }, "labels": { "a": "b" } } } }""")]
    [InlineData(
        "--cap-add|net_admin|--cap-drop|ALL",
        """{ "task": { "container": { "capability_add": [ "CAP_NET_ADMIN" ], "capability_drop": [ "ALL" ] } } }""")]
    [InlineData(
        "--network|a|--network|name=b,alias=db,alias=sql",
        """{ "task": { "networks": [ { "target": "net-a" }, { "target": "net-b", "aliases": [ "db", "sql" ] } ] } }""")]
    [InlineData(
        "--limit-memory|64m|--limit-cpu|1|--reserve-memory|32m|--reserve-cpu|0.5|--memory-swap|-1|--memory-swappiness|0",
        """{ "task": { "resources": { "limits": { "memory_bytes": 67108864, "nano_cpus": 1000000000 }, "reservations": { "memory_bytes": 33554432, "nano_cpus": 500000000 }, "swap_bytes": "-1", "memory_swappiness": "0" } } }""")]
    [InlineData(
        "--generic-resource|gpu=1|--generic-resource|fpga=2",
        """{ "task": { "resources": { "reservations": { "generic": [ { "discrete_resource_spec": { "kind": "gpu", "value": 1 } }, { "discrete_resource_spec": { "kind": "fpga", "value": 2 } } ] } } } }""")]
    [InlineData(
        "--entrypoint|sh -c 'echo \"a b\"' \"it's\" c\\ d ''",
        """{ "task": { "container": { "command": [ "sh", "-c", "echo \"a b\"", "it's", "c d", "" ] } } }""")]
    [InlineData(
        "--credential-spec|file://spec.json",
        """{ "task": { "container": { "privileges": { "credential_spec": { "file": "spec.json" } } } } }""")]
    [InlineData(
        "--credential-spec|config://conf",
        """{ "task": { "container": { "privileges": { "credential_spec": { "config": "config-id" } }, "configs": [ { "config_id": "config-id", "config_name": "conf", "runtime": { } } ] } } }""")]
    public async Task Good_flags_become_the_spec(string flags, string spec)
    {
        (await CreateAsync(flags.Split('|'))).Succeeds();
        var expected = new ServiceSpec
        {
            Annotations = new() { Name = "redis" },
            Task = new()
            {
                Container = new() { Image = "redis:3.0.5" },
                Restart = new() { Condition = RestartPolicy.Types.RestartCondition.Any },
            },
            Replicated = new() { Replicas = 1 },
        };
        expected.MergeFrom(JsonParser.Default.Parse<ServiceSpec>(spec));
        Assert.Equal(expected, Sent());
    }

    [Theory]
    [InlineData("--no-healthcheck|--health-retries|3", "--no-healthcheck and --health-retries cannot be combined")]
    [InlineData("--entrypoint|sh -c 'x", "invalid argument \"sh -c 'x\" for --entrypoint: a quote is not closed")]
    [InlineData(
        "--credential-spec|spec.json",
        "invalid argument \"spec.json\" for --credential-spec: expected config://NAME, file://NAME or registry://NAME")]
    [InlineData("--max-concurrent|3", "--max-concurrent can only be specified in --mode replicated-job")]
    [InlineData("--mode|global-job|--replicas|3", "--replicas can only be specified in --mode replicated")]
    public async Task Flags_that_do_not_go_together_are_refused(string flags, string error) =>
        (await CreateAsync(flags.Split('|'))).Fails(error);

    [Fact]
    public async Task A_file_has_variables_and_a_flag_goes_before_it()
    {
        string file = Path.Combine(_directory, "env");
        await File.WriteAllTextAsync(file, "\uFEFF# ours\r\nA=1,2\r\n\r\nB=3\r\nHOME\r\nNOSUCH\r\n");
        _manager.Variables["HOME"] = "/root";
        (await CreateAsync("--env-file", file, "--env", "B=4")).Succeeds();
        Assert.Equal(["B=4", "A=1,2", "HOME=/root"], Sent().Task.Container.Env);
        (await CreateAsync("--env-file", file + "x")).Fails($"invalid argument \"{file}x\" for --env-file: Could not find file '{file}x'.");
    }

    [Theory]
    [InlineData(
        """{ "auths": { "registry.example:5000": { "auth": "YW5uOnMzY3JldA==" } } }""",
        """{"username":"ann","password":"s3cret","serveraddress":"registry.example:5000"}""")]
    [InlineData(
        """{ "auths": { "https://registry.example:5000/v1/": { "auth": "YW5uOnMzY3JldA==", "identitytoken": "t" } } }""",
        """{"username":"ann","password":"s3cret","serveraddress":"registry.example:5000","identitytoken":"t"}""")]
    [InlineData(
        """{ "credHelpers": { "registry.example:5000": "test" } }""",
        """{"username":"","password":"","serveraddress":"registry.example:5000","identitytoken":"for registry.example:5000"}""")]
    public async Task The_login_for_the_images_registry_is_sent(string config, string login)
    {
        await File.WriteAllTextAsync(Path.Combine(_directory, "config.json"), config);
        string helper = Path.Combine(_directory, "docker-credential-test");
        await File.WriteAllTextAsync(
            helper, "#!/bin/sh\nread server\necho \"{\\\"Username\\\":\\\"<token>\\\",\\\"Secret\\\":\\\"for $server\\\"}\"\n");
        File.SetUnixFileMode(helper, UnixFileMode.UserRead | UnixFileMode.UserExecute | UnixFileMode.UserWrite);
        _manager.Variables["DOCKER_CONFIG"] = _manager.Variables["PATH"] = _directory;
        (await CreateAsync("--with-registry-auth", "--image", "registry.example:5000/team/redis:1")).Succeeds();
        string sent = Sent().Task.Container.PullOptions.RegistryAuth;
        Assert.Equal(login, Encoding.UTF8.GetString(Convert.FromBase64String(sent.Replace('-', '+').Replace('_', '/'))));
    }

    [Theory]
    [InlineData("redis:3.0.6", true)]
    [InlineData("registry.example/redis:3.0.6", false)]
    public async Task A_registry_login_stays_only_for_its_registry(string image, bool stays)
    {
        _manager.Control.AddService(1, "3.0.5", "").Spec.Task.Container.PullOptions = new() { RegistryAuth = "cGFzc3dvcmQ=" };

        (await _manager.RunAsync("service", "update", "redis", "--image", image, "--no-resolve-image")).Succeeds();

        Assert.Equal(stays, _manager.Control.Changes.OfType<UpdateServiceRequest>().Single().Spec.Task.Container.PullOptions is not null);
    }

    [Fact]
    public async Task Service_inspect_does_not_show_the_registry_login()
    {
        Service service = _manager.Control.AddService(1, "3.0.5", "");
        service.Spec.Task.Container.PullOptions = new() { RegistryAuth = "cGFzc3dvcmQ=" };
        service.PreviousSpec = service.Spec.Clone();
        _manager.Control.Tasks.Add(
            new SwarmTask { Id = "t1", ServiceId = service.Id, Spec = service.Spec.Task.Clone(), DesiredState = TaskState.Running });
        Assert.DoesNotContain(
            "cGFzc3dvcmQ",
            (await _manager.RunAsync("service", "inspect", "redis", "--format", "json")).Succeeds().Output,
            StringComparison.Ordinal);
        Assert.DoesNotContain(
            "cGFzc3dvcmQ",
            (await _manager.RunAsync("task", "inspect", "t1", "--format", "json")).Succeeds().Output,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Secrets_configs_and_networks_have_labels()
    {
        (await _manager.RunAsync("x", ["secret", "create", "s", "--label", "a=b", "--template-driver", "golang"])).Succeeds();
        SecretSpec secret = Assert.IsType<CreateSecretRequest>(_manager.Control.Changes[^1]).Spec;
        Assert.Equal(("b", "golang"), (secret.Annotations.Labels["a"], secret.Templating.Name));
        (await _manager.RunAsync("x", ["config", "create", "c", "-l", "a=b"])).Succeeds();
        Assert.Equal("b", Assert.IsType<CreateConfigRequest>(_manager.Control.Changes[^1]).Spec.Annotations.Labels["a"]);
        (await _manager.RunAsync(
            "network",
            "create",
            "--name",
            "n",
            "-l",
            "a=b",
            "--attachable",
            "--internal",
            "--driver",
            "overlay",
            "--opt",
            "x=y")).Succeeds();
        NetworkSpec network = Assert.IsType<CreateNetworkRequest>(_manager.Control.Changes[^1]).Spec;
        Assert.Equal(
            ("b", true, true, false, "y"),
            (network.Annotations.Labels[
                "a"], network.Attachable, network.Internal, network.Ipv6Enabled, network.DriverConfig.Options["x"]));
        (await _manager.RunAsync("network", "create", "--name", "n", "--opts", "x=y")).Succeeds();
        Driver driver = Assert.IsType<CreateNetworkRequest>(_manager.Control.Changes[^1]).Spec.DriverConfig;
        Assert.Equal(("overlay", "y"), (driver.Name, driver.Options["x"]));
    }

    [Fact]
    public async Task A_missing_registry_login_is_reported()
    {
        _manager.Variables["DOCKER_CONFIG"] = _directory;
        CommandResult result = await CreateAsync("--with-registry-auth");
        Assert.Equal(
            (
                0,
                $"Warning: {_directory}/config.json has no credentials for docker.io, so the nodes cannot authenticate: run docker "
                + "login docker.io first\n"),
            (result.ExitCode, result.Errors));
        Assert.Null(Sent().Task.Container.PullOptions);
    }

    [Fact]
    public async Task A_process_has_an_owner_for_its_secrets_too()
    {
        (await _manager.RunAsync(
            "service",
            "create",
            "--name",
            "a",
            "--runtime",
            "process",
            "--command",
            "x",
            "--secret",
            "source=pw,uid=7,mode=0400")).Succeeds();
        SecretReference secret = Assert.Single(Sent().Task.Generic.Payload.Unpack<ProcessSpec>().Secrets);
        Assert.Equal(("pw", "7", 256u), (secret.File.Name, secret.File.Uid, secret.File.Mode));
    }

    [Fact]
    public async Task A_process_has_an_entrypoint_too()
    {
        (await _manager.RunAsync("service", "create", "--name", "a", "--runtime", "Process", "--entrypoint", "sleep 5")).Succeeds();
        Assert.Equal(["sleep", "5"], Sent().Task.Generic.Payload.Unpack<ProcessSpec>().Command);
    }

    private ServiceSpec Sent() => Assert.IsType<CreateServiceRequest>(_manager.Control.Changes[^1]).Spec;

    private Task<CommandResult> CreateAsync(params string[] flags) =>
        _manager.RunAsync(["service", "create", "--name", "redis", "--image", "redis:3.0.5", .. flags]);
}
