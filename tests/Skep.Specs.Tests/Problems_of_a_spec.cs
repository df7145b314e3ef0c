using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Specs.Validation;

namespace Skep.Specs.Tests;

public sealed class Problems_of_a_spec
{
    [Fact]
    public void Are_all_reported_with_their_fields_and_a_call_fails_with_the_first()
    {
        SpecErrors errors = ServiceRules.Check(JsonParser.Default.Parse<ServiceSpec>("""
            {"annotations": {"name": "-", "labels": {"skep.volumes": "x"}}, "update": {"delay": "-1s"},
             "endpoint": {"ports": [{"target_port": 80}, {"target_port": 0}]},
             "task": {"resources": {"limits": {"memory_bytes": 1}}, "placement": {"constraints": ["a"]},
                      "container": {"env": ["A=1", "=2"], "mounts": [{"type": "CLUSTER", "target": "x"}]}}}
            """));

        Assert.Equal(
            [
                "annotations.name", "annotations.labels.skep.volumes", "task.resources.limits.memory_bytes",
                "task.placement.constraints[0]",
                "task.container.image", "task.container.env[1]", "task.container.mounts[0].target", "task.container.mounts[0].type", "",
                "update.delay", "endpoint.ports[1]",
            ],
            errors.All.Select(static e => e.Field));
        Assert.Equal((uint)StatusCode.Unimplemented, errors.All[7].Code);
        Assert.Equal(
            new Status(StatusCode.InvalidArgument, "name must be valid as a DNS name component"),
            Assert.Throws<RpcException>(errors.ThrowFirst).Status);
    }

    [Fact]
    public void Are_limited_in_number() => Assert.Equal(
        PlanLimits.MaxProblems,
        ServiceRules.Check(new() { Task = new() { Container = new() { Env = { Enumerable.Repeat("=", 10_000) } } } }).All.Count);

    [Theory]
    [InlineData("skep.rol", "skep.role")]
    [InlineData("skep.volume", "skep.volumes")]
    [InlineData("Skep.GUI", "skep.gui")]
    [InlineData("skpe.role", "skep.role")]
    [InlineData("skep.role", null)]
    [InlineData("app.role", null)]
    [InlineData("skeptic", null)]
    public void Include_a_warning_with_the_nearest_name_when_an_unknown_label_is_added(string label, string? nearest)
    {
        var spec = new ServiceSpec { Annotations = new() { Labels = { [label] = "x" } } };

        Assert.Equal(
            nearest is null ? [] : [$"unknown label {label} has no effect; the nearest known label is {nearest}"],
            ServiceWarnings.Of(null, spec, []).Select(static w => w.Message));
        Assert.Empty(ServiceWarnings.Of(spec, spec, []));
    }
}
