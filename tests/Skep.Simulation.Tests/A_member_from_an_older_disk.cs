using Skep.Raft.Consensus;

namespace Skep.Simulation.Tests;

public sealed class A_member_from_an_older_disk(ITestOutputHelper output)
{
    private static readonly int Count = Seeds.For(300, 300, 20_000);

    [Fact]
    public void Catches_up_and_elects_no_leader_that_lacks_a_committed_entry()
    {
        int rollbacks = 0;
        foreach (int seed in Enumerable.Range(Seeds.First, Count))
        {
            Exception? failure = Record.Exception(() => rollbacks += DiskRollback.Run(seed) ? 1 : 0);
            Assert.True(failure is null, $"seed {seed}: {failure}");
        }

        Assert.InRange(rollbacks, Count / 2, Count);
    }

    [Fact]
    public void Would_elect_such_a_leader_if_it_voted()
    {
        SimulationFailure? failure = Search.For(0, Count, static seed => DiskRollback.Run(seed, CoreFaults.VotesAfterLoss), output);

        Assert.Equal("leader completeness", failure?.Invariant);
    }
}
