using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Specs.Validation;

namespace Skep.Specs.Tests;

public sealed class The_label_skep_uses
{
    [Theory]
    [InlineData("streams", "streams")]
    [InlineData(" Coordination , STREAMS,", "streams coordination")]
    [InlineData("streams streams", "streams")]
    public void Tolerates_spaces_and_letter_case(string value, string used)
    {
        Assert.Empty(ServiceRules.Check(Spec(value)).All);
        Assert.Equal(used, string.Join(' ', SkepLabels.Requested(Spec(value)).Used.Select(static s => s.Name)));
    }

    [Theory]
    [InlineData("stream", "; did you mean streams?")]
    [InlineData("streams,Cordination", "; did you mean coordination?")]
    [InlineData("ZooKeeper", "; did you mean coordination?")]
    [InlineData("console", "")]
    [InlineData(" , ", "")]
    public void Rejects_other_names_and_then_grants_nothing(string value, string hint)
    {
        Assert.Equal(
            $"label skep.uses is \"{value}\": expected streams, coordination, or both separated by a comma{hint}",
            Assert.Single(ServiceRules.Check(Spec(value)).All).Message);
        Assert.Empty(SkepLabels.Requested(Spec(value)).Used);
    }

    [Fact]
    public void Needs_no_quotes_in_a_flag() => Assert.Equal(
        ["a=1", "skep.uses=streams, coordination", "b=2"],
        PairList.Format(PairList.ParseLabels("a=1,skep.uses=streams, coordination,b=2")));

    [Fact]
    public void Is_refused_for_processes_with_the_alternative()
    {
        ServiceSpec spec = Spec("streams");
        spec.Task.Generic = new() { Kind = "process" };

        Assert.Contains(
            "connect to the addresses of --streams or --coordination",
            Assert.Single(ServiceRules.Check(spec).All, static e => e.Field == UsesRules.Field).Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("skep.streams", 2, NodeRole.Worker, NodeStatus.Types.State.Ready, "coordination")]
    [InlineData("skep.streams", 1, NodeRole.Worker, NodeStatus.Types.State.Ready, "streams coordination")]
    [InlineData("skep.streams", 2, NodeRole.Worker, NodeStatus.Types.State.Down, "streams coordination")]
    [InlineData("skep.coordination.clients", 2, NodeRole.Manager, NodeStatus.Types.State.Ready, "streams")]
    [InlineData("skep.coordination.clients", 2, NodeRole.Worker, NodeStatus.Types.State.Ready, "streams coordination")]
    public void Gets_a_warning_for_each_service_that_no_node_serves(
        string label, int level, NodeRole role, NodeStatus.Types.State state, string unserved)
    {
        ServiceSpec spec = Spec("streams,coordination");
        var node = new Node
        {
            Role = role,
            Status = new() { State = state },
            Description = new() { Engine = new() { Labels = { [label] = "yes", [LabelLevel.EngineLabel] = $"{level}" } } },
        };

        Assert.True(ServiceWarnings.DependOnNodes(null, spec));
        Assert.Equal(
            unserved.Split(' ').Select(static name => $"label skep.uses lists {name}"),
            ServiceWarnings.Of(null, spec, [node]).Select(static w => w.Message.Split(',')[0]));
        Assert.Empty(ServiceWarnings.Of(spec, spec, [node]));
    }

    private static ServiceSpec Spec(string uses) => new()
    {
        Annotations = new() { Name = "app", Labels = { ["skep.uses"] = uses } },
        Task = new() { Container = new() { Image = "app" } },
        Replicated = new() { Replicas = 1 },
    };
}
