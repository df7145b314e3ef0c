using Skep.Raft.Consensus;

namespace Skep.Simulation.Tests;

/// <summary>
/// The simulation finds what it is there to find: with each of these mistakes put into the core, a seed of those that
/// <see cref="SeedTests"/> runs breaks an invariant. The first such seed stands beside the mistake.
/// </summary>
public sealed class BiteTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(nameof(CoreFaults.AcknowledgeBeforeSync), 0)]
    [InlineData(nameof(CoreFaults.MedianOfReplies), 3)]
    [InlineData(nameof(CoreFaults.CommitEarlierTerm), 22)]
    [InlineData(nameof(CoreFaults.VoteNotDurable), 681)]
    [InlineData(nameof(CoreFaults.ReadWithoutLeaseCheck), 9)]
    [InlineData(nameof(CoreFaults.LeaseKeptThroughTransfer), 9)]
    [InlineData(nameof(CoreFaults.SingleStepChange), 9)]
    [InlineData(nameof(CoreFaults.PromiseForgotten), 48)]
    public void A_mistake_in_the_core_is_found_by_what_it_does_to_those_who_use_the_group(string fault, int seed) =>
        Assert.NotNull(Failure(seed, new WorldOptions { Faults = Enum.Parse<CoreFaults>(fault), LookAtDisks = false }));

    [Theory]
    [InlineData(nameof(CoreFaults.AcknowledgeBeforeSync), 0)]
    [InlineData(nameof(CoreFaults.MedianOfReplies), 0)]
    public void A_commit_that_no_majority_has_on_disk_is_seen_at_once(string fault, int seed) =>
        Assert.Equal("commit rule", Failure(seed, new WorldOptions { Faults = Enum.Parse<CoreFaults>(fault) })?.Invariant);

    [Fact]
    public void Disks_whose_syncs_do_nothing_are_found() =>
        Assert.NotNull(Failure(0, new WorldOptions { RealLog = true, DisksLie = true }));

    private SimulationFailure? Failure(int seed, WorldOptions options) => Search.For(
        seed, options.RealLog ? SeedTests.RealLogCount : SeedTests.Count, tried => Simulation.Run(tried, options), output);
}
