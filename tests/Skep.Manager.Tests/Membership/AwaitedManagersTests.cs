using Docker.Swarmkit.V1;
using Microsoft.Extensions.Time.Testing;
using Skep.Manager.Membership;
using NodeHealth = Docker.Swarmkit.V1.NodeStatus.Types.State;

namespace Skep.Manager.Tests.Membership;

public sealed class AwaitedManagersTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly AwaitedManagers _awaited;

    public AwaitedManagersTests() => _awaited = new(_time);

    [Fact]
    public void Only_a_node_that_is_to_manage_is_awaited() =>
        Assert.Null(_awaited.WhyNot(new() { Id = "n1", Spec = new() { DesiredRole = NodeRole.Worker } }));

    [Fact]
    public void One_that_is_down_is_not_asked_for_more()
    {
        _awaited.Note("n1", "its port is taken");
        Assert.StartsWith("its node is DOWN", Why(NodeHealth.Down), StringComparison.Ordinal);
    }

    [Fact]
    public void What_was_said_last_counts_until_it_is_out_of_date()
    {
        _awaited.Note("n1", "its port is taken");
        _awaited.Note("n1", "its disk is full");
        Assert.Equal("its disk is full", Why());

        _time.Advance(TimeSpan.FromMinutes(1));
        _awaited.Note("n2", "of another node");
        Assert.Equal("its disk is full", Why());

        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.StartsWith("it has not requested to join yet", Why(), StringComparison.Ordinal);
    }

    [Fact]
    public void Reasons_are_kept_short()
    {
        _awaited.Note("n1", new string('x', 100_000));
        Assert.InRange(Why()!.Length, 1000, 1001);
    }

    private string? Why(NodeHealth standing = NodeHealth.Ready) =>
        _awaited.WhyNot(new() { Id = "n1", Spec = new() { DesiredRole = NodeRole.Manager }, Status = new() { State = standing } });
}
