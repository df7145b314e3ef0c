using Skep.Streams.Tests.Simulation;

namespace Skep.Streams.Tests;

/// <summary>Random faults, of which a seed replays any run.</summary>
[Slow]
public sealed class Replicas_in_a_storm
{
    private const int SeedCount = 300;

    [Fact]
    public void Lose_nothing_acknowledged_undo_nothing_that_was_read_and_recover()
    {
        int acknowledged = 0;
        foreach (int seed in Seeds.Take(SeedCount))
        {
            (string? broken, int count) = World.Run(seed);
            Assert.True(broken is null, $"seed {seed}: {broken}");
            acknowledged += count;
        }

        Assert.InRange(acknowledged, 10 * SeedCount, int.MaxValue);
    }

    /// <summary>Beside each mistake stands the first seed that finds it. After a change of the simulation, look for it again.</summary>
    [Theory]
    [InlineData(nameof(Mistake.FollowerDoesNotSync), 3)]
    [InlineData(nameof(Mistake.LeaderDoesNotSync), 2)]
    [InlineData(nameof(Mistake.CutAtHighWatermark), 0)]
    [InlineData(nameof(Mistake.DivergingLogsKept), 0)]
    [InlineData(nameof(Mistake.LateAnswersTaken), 7)]
    [InlineData(nameof(Mistake.VersionIgnored), 225)]
    [InlineData(nameof(Mistake.LostDataIgnored), 244)]
    [InlineData(nameof(Mistake.AnyReplicaLeads), 4)]
    [InlineData(nameof(Mistake.NewMembersNotCounted), 7)]
    [InlineData(nameof(Mistake.SmallSetAcknowledges), 5638)]
    [InlineData(nameof(Mistake.UncommittedRecordsRead), 0)]
    [InlineData(nameof(Mistake.MovesEndEarly), 1)]
    public void Break_a_promise_if_a_rule_is_broken(string mistake, int seed) =>
        Assert.Matches("^offset .* (and is|and is on no disk)", World.Run(seed, Enum.Parse<Mistake>(mistake)).Broken);
}
