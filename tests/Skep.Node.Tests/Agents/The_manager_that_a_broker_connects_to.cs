using Microsoft.Extensions.Time.Testing;
using Skep.Node.Agents;

namespace Skep.Node.Tests.Agents;

public sealed class The_manager_that_a_broker_connects_to
{
    private static readonly string[] Managers = ["a", "b", "c"];

    private readonly FakeTimeProvider _time = new();
    private readonly ManagerChoice _choice;

    public The_manager_that_a_broker_connects_to() => _choice = new ManagerChoice(new Random(1), _time);

    [Fact]
    public void Stays_the_same_while_it_responds()
    {
        string first = Next(afterMs: 0, wasGood: true);
        Assert.Equal(first, Next(afterMs: 60_000, wasGood: true));
    }

    [Fact]
    public void Is_not_a_silent_one_while_the_others_refuse_during_their_election_but_that_one_is_tried_again_later()
    {
        string frozen = Next(afterMs: 0, wasGood: true);
        string[] tried = [Next(afterMs: 60_000), .. Enumerable.Range(0, 40).Select(_ => Next(afterMs: 100))];

        Assert.DoesNotContain(frozen, tried);
        Assert.All(tried.Zip(tried[1..]), static pair => Assert.NotEqual(pair.First, pair.Second));
        Assert.Contains(frozen, Enumerable.Range(0, 15).Select(_ => Next(afterMs: 100)).ToArray());
    }

    [Fact]
    public void Is_each_one_in_turn_when_all_are_silent() => Assert.Equal(
        Managers, new[] { Next(afterMs: 0, wasGood: true), Next(afterMs: 1_500), Next(afterMs: 1_500) }.Order(StringComparer.Ordinal));

    [Fact]
    public void Is_its_own_nodes_unless_that_one_fails_for_a_second()
    {
        Assert.Equal("b", Next(afterMs: 0, wasGood: true, own: "b"));
        Assert.Equal("b", Next(afterMs: 60_000, own: "b"));
        Assert.Equal("b", Next(afterMs: 500, own: "b"));
        Assert.NotEqual("b", Next(afterMs: 600, own: "b"));
    }

    [Fact]
    public void Is_the_only_one_however_often_it_fails() =>
        Assert.All(Enumerable.Range(0, 3), _ => Assert.Equal("a", _choice.Next(["a"], own: null, wasGood: false)));

    private string Next(int afterMs, bool wasGood = false, string? own = null)
    {
        _time.Advance(TimeSpan.FromMilliseconds(afterMs));
        return _choice.Next(Managers, own, wasGood);
    }
}
