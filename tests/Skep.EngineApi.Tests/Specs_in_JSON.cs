using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Skep.EngineApi.Http;
using Skep.EngineApi.Json;
using Skep.EngineApi.Objects;
using Skep.Specs;

namespace Skep.EngineApi.Tests;

public sealed class Specs_in_JSON
{
    private static readonly int SeedCount = Seeds.For(300, 500, 5_000);

    [Fact]
    public void Have_every_field_of_a_service_mapped_or_preserved() => Assert.Equal(
        [
            "annotations.indices.key", "annotations.indices.val", "task.attachment.container_id",
            "task.container.pull_options.registry_auth", "task.generic.kind", "task.generic.payload",
            "task.resources.limits.generic.named_resource_spec.kind", "task.resources.limits.generic.named_resource_spec.value",
            "task.resources.limits.generic.discrete_resource_spec.kind", "task.resources.limits.generic.discrete_resource_spec.value",
            "task.resources.swap_bytes", "task.resources.memory_swappiness", "task.networks.addresses",
            "task.resource_references.resource_id", "task.resource_references.resource_type", "networks.target", "networks.aliases",
            "networks.addresses", "networks.driver_attachment_opts",
        ],
        OnlyPreserved(ServiceShapes.Spec, static () => new() { Replicated = new() }));

    [Fact]
    public void Have_every_field_of_nodes_clusters_secrets_and_configs_mapped_or_preserved()
    {
        string[] indices = ["annotations.indices.key", "annotations.indices.val"];

        Assert.Equal([.. indices, "membership"], OnlyPreserved(NodeShapes.Spec, static () => new()));
        Assert.Equal(indices, OnlyPreserved(FileShapes.SecretSpec, static () => new()));
        Assert.Equal(indices, OnlyPreserved(FileShapes.ConfigSpec, static () => new()));
        Assert.Equal(
            [
                .. indices, "acceptance_policy.policies.role", "acceptance_policy.policies.autoaccept",
                "acceptance_policy.policies.secret.data", "acceptance_policy.policies.secret.alg", "ca_config.signing_ca_cert",
                "ca_config.signing_ca_key",
            ],
            OnlyPreserved(ClusterShapes.Spec, static () => new()));
    }

    [Fact]
    [Slow]
    public void Come_back_unchanged_in_every_version()
    {
        foreach (int seed in Seeds.Take(SeedCount))
        {
            ServiceSpec stored = RandomSpec(seed);

            ServiceSpec updated = ServiceSpecs.Update(stored, Send(Show(stored), minor: 24 + (seed % 24)));

            Assert.True(stored.Equals(updated), $"seed {seed}:\n{stored}\n{updated}");
        }
    }

    [Fact]
    public void Lose_a_security_option_with_its_label_even_if_the_client_does_not_know_its_field()
    {
        ServiceSpec stored = Read("""{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"web"}}}""");
        JsonNode plain = Show(stored);
        HostOptions.AddSecurityOption(stored, "seccomp=unconfined");

        ServiceSpec kept = ServiceSpecs.Update(stored, Send(Show(stored), minor: 41));
        plain["TaskTemplate"]!["ContainerSpec"]!["Privileges"] = new JsonObject();
        ServiceSpec replaced = ServiceSpecs.Update(stored, Send(plain, minor: 41));

        Assert.NotNull(kept.Task.Container.Privileges.Seccomp);
        Assert.Null(replaced.Task.Container.Privileges?.Seccomp);
    }

    [Fact]
    public void Never_bind_the_engines_socket_for_a_read_only_service()
    {
        const string json = """
            {"Name":"proxy","Labels":{"skep.engine-api":"read-only"},
             "TaskTemplate":{"ContainerSpec":{"Image":"proxy","Mounts":[{"Type":"bind","Source":"/run/docker.sock","Target":"/api"}]}}}
            """;

        ServiceSpec updated = ServiceSpecs.Update(Read(json), Send(json));

        Assert.Equal(EngineApiMounts.Placeholder, Assert.Single(updated.Task.Container.Mounts).Source);
    }

    [Fact]
    [Slow]
    public void Come_back_with_the_same_task_spec_after_defaults_were_inserted()
    {
        foreach (int seed in Seeds.Take(SeedCount))
        {
            ServiceSpec stored = RandomSpec(seed);

            ServiceSpec updated = ServiceSpecs.Update(stored, Send(Show(ServiceDefaults.Interpolate(stored)), minor: 24 + (seed % 24)));

            Assert.True(stored.Task.Equals(updated.Task), $"seed {seed}:\n{stored.Task}\n{updated.Task}");
            Assert.False(updated.IsJob() && stored.Update is null && updated.Update is not null, $"seed {seed}");
        }
    }

    [Fact]
    [Slow]
    public void Show_what_an_update_sent_whatever_was_stored_before()
    {
        foreach (int seed in Seeds.Take(SeedCount))
        {
            (ServiceSpec stored, ServiceSpec wanted) = (RandomSpec(seed), RandomSpec(seed + SeedCount));
            if (stored.Task.Container is null || wanted.Task.Container is null)
            {
                continue;
            }

            ServiceSpec updated = ServiceSpecs.Update(stored, Send(Show(wanted)));

            Assert.Equal(Values(Show(wanted)), Values(Show(updated)));
        }

        // Empty objects, and what they show by default, are not significant. Neither is the order of some lists.
        static IEnumerable<string> Values(JsonNode spec) => Flatten(spec, "").Order(StringComparer.Ordinal).Where(
            static value => !Regex.IsMatch(value, @"^\.Networks|(=rprivate|=vip|=any|NoNewPrivileges=false|MaxAttempts=0)$"));

        static IEnumerable<string> Flatten(JsonNode? node, string path) => node switch
        {
            JsonObject fields => fields.SelectMany(field => Flatten(field.Value, $"{path}.{field.Key}")),
            JsonArray items => items.SelectMany(item => Flatten(item, path)),
            _ => [$"{path}={node}"],
        };
    }

    [Fact]
    public void Keep_newer_fields_when_an_older_client_changes_the_fields_beside_them()
    {
        ServiceSpec stored = Read("""
            {"TaskTemplate":{"ContainerSpec":{"Image":"a","OomScoreAdj":5,"Privileges":{"NoNewPrivileges":true},
              "Healthcheck":{"Retries":1,"StartInterval":7},
              "Mounts":[{"Type":"volume","Target":"/b","VolumeOptions":{"Subpath":"x"}},{"Type":"tmpfs","Target":"/c"}]}}}
            """);
        const string Old = """
            {"TaskTemplate":{"ContainerSpec":{"Image":"b","OomScoreAdj":9,"Healthcheck":{"Retries":2},
              "Mounts":[{"Type":"tmpfs","Target":"/a"},{"Type":"volume","Target":"/b","ReadOnly":true}]}}}
            """;

        ContainerSpec old = ServiceSpecs.Update(stored, Send(Old, minor: 41)).Task.Container;
        ContainerSpec current = ServiceSpecs.Update(stored, Send(Old)).Task.Container;

        Assert.Equal(("b", 5, true), (old.Image, old.OomScoreAdj, old.Privileges.NoNewPrivileges));
        Assert.Equal((2, 7), (old.Healthcheck.Retries, old.Healthcheck.StartInterval.Nanos));
        Assert.Equal(
            [("/a", false, null), ("/b", true, "x")], old.Mounts.Select(static m => (m.Target, m.Readonly, m.VolumeOptions?.Subpath)));
        Assert.Equal(9, current.OomScoreAdj);
        Assert.All(new object?[] { current.Privileges, current.Healthcheck.StartInterval, current.Mounts[1].VolumeOptions }, Assert.Null);
    }

    [Fact]
    public void Are_not_changed_by_the_empty_objects_and_the_sorting_of_Dockers_command_line()
    {
        ServiceSpec stored = Read("""{"TaskTemplate":{"ContainerSpec":{"Mounts":[{"Target":"/b"},{"Target":"/a"}]}}}""");

        Assert.Equal(stored, ServiceSpecs.Update(stored, Send("""
            {"TaskTemplate":{"Resources":{"Limits":{},"Reservations":{}},"Placement":{},"ContainerSpec":{"DNSConfig":{},
              "Privileges":{"CredentialSpec":null,"SELinuxContext":null},"Mounts":[{"Target":"/a"},{"Target":"/b"}]}}}
            """)));
    }

    [Fact]
    public void Keep_zero_durations_unknown_enum_values_and_either_form_of_tmpfs_options()
    {
        ServiceSpec stored = Read("""{"TaskTemplate":{"ContainerSpec":{"Mounts":[{"Type":"tmpfs","TmpfsOptions":{}}]}}}""");
        stored.Update = new() { Monitor = new(), Delay = new(), Order = (UpdateConfig.Types.UpdateOrder)9 };
        stored.Task.Container.Mounts[0].TmpfsOptions.Options = "exec,nr_inodes=5";

        JsonNode shown = Show(stored);

        Assert.Contains("""[["exec"],["nr_inodes","5"]]""", shown.ToJsonString(), StringComparison.Ordinal);
        Assert.Equal(stored, ServiceSpecs.Update(stored, Send(shown)));
    }

    [Theory]
    [InlineData("{}", """{"Replicated":{"Replicas":1}}""")]
    [InlineData("""{"mode":{"REPLICATED":{"replicas":0,"Other":1}}}""", """{"Replicated":{"Replicas":0}}""")]
    [InlineData("""{"Mode":{"Replicated":null,"Global":{}}}""", """{"Global":{}}""")]
    [InlineData("""{"Mode":{"ReplicatedJob":{"MaxConcurrent":3}}}""", """{"ReplicatedJob":{"MaxConcurrent":3,"TotalCompletions":3}}""")]
    public void Have_Dockers_defaults_and_names_in_any_case(string sent, string mode) =>
        Assert.Equal(mode, Show(Read(sent))["Mode"]!.ToJsonString());

    [Theory]
    [InlineData(43, 1)]
    [InlineData(44, 0)]
    public void Have_networks_outside_the_template_only_before_version_44(int minor, int count) =>
        Assert.Equal(
            count, ServiceShapes.Spec.Read(Send("""{"TaskTemplate":{},"Networks":[{"Target":"n"}]}""", minor)).Task.Networks.Count);

    [Theory]
    [InlineData("[]", "invalid request body: expected an object")]
    [InlineData("""{"Name":"\ud800"}""", "invalid Name: expected a string")]
    [InlineData("""{"Mode":{"Replicated":{"Replicas":-1}}}""", "invalid Mode.Replicated.Replicas: expected a non-negative integer")]
    [InlineData("""{"Mode":{"Replicated":{},"Global":{}}}""", "must specify only one service mode")]
    [InlineData(
        """{"EndpointSpec":{"Ports":[{"Protocol":"x"}]}}""",
        "invalid EndpointSpec.Ports[0].Protocol: expected one of tcp, udp, sctp, not 'x'")]
    public void Are_rejected_with_the_field_that_is_wrong(string sent, string message) =>
        Assert.Equal(message, Assert.Throws<ApiException>(() => Read(sent)).Message);

    private static ServiceSpec RandomSpec(int seed)
    {
        ServiceSpec spec = new RandomMessages(seed).Create<ServiceSpec>(share: 0.3 + (seed % 7 * 0.1));
        spec.Annotations ??= new();
        spec.Task ??= new() { Container = new() };
        return spec;
    }

    private static JsonNode Show(ServiceSpec spec) => Show(ServiceShapes.Spec, spec);

    private static JsonNode Show<T>(Shape<T> shape, T message)
        where T : class, IMessage<T>, new() => JsonNode.Parse(JsonResponse.Line(json => shape.Write(json, message.Clone())))!;

    private static Sent Send(object json, int minor = 47) => Sent.Parse(Encoding.UTF8.GetBytes($"{json}"), new(new(1, minor)));

    private static ServiceSpec Read(string json) => ServiceShapes.Spec.Read(Send(json));

    // Asserts that every field survives an update, and returns those that JSON alone does not carry.
    private static List<string> OnlyPreserved<T>(Shape<T> shape, Func<T> create)
        where T : class, IMessage<T>, new()
    {
        List<string> unmapped = [];
        foreach (FieldDescriptor[] path in RandomMessages.Leaves(new T().Descriptor))
        {
            T stored = create();
            new RandomMessages(1).Set(stored, path);
            string name = string.Join('.', path.Select(static field => field.Name));
            JsonNode json = Show(shape, stored);
            json["TaskTemplate"]?.AsObject().Remove("Runtime");
            object? value = RandomMessages.ValueAt(stored, path);
            Assert.True(Equals(value, RandomMessages.ValueAt(shape.Read(Send(json), stored), path)), $"an update loses {name}");
            unmapped.AddRange(Equals(value, RandomMessages.ValueAt(shape.Read(Send(json)), path)) ? [] : [name]);
        }
        return unmapped;
    }
}
