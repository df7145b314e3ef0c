namespace Skep.Simulation.Tests;

/// <summary>
/// The simulation finds what it is there to find: with each of these mistakes put around the members, a seed of those that
/// <see cref="ServiceSeedTests"/> runs breaks the promise that the mistake is about. The first such
/// seed stands beside the mistake.
/// </summary>
public sealed class ServiceBiteTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(nameof(Mistake.DuplicatesDone), 2, "at most once", "exactly once", "order of answers", "writes", "sequential names")]
    [InlineData(nameof(Mistake.ExpiryOfAnyEpoch), 101, "expiry")]
    [InlineData(nameof(Mistake.DeadlinesKept), 69, "expiry")]
    [InlineData(nameof(Mistake.HeardNotTold), 0, "expiry")]
    [InlineData(nameof(Mistake.ReadsWithoutBarrier), 1, "freshness", "linearizability")]
    [InlineData(nameof(Mistake.EventsAfterAnswers), 0, "watches")]
    [InlineData(nameof(Mistake.ClientsKeptOverSnapshot), 10, "watches", "liveness")]
    [InlineData(nameof(Mistake.MembersNotTold), 8, "leftovers")]
    [InlineData(nameof(Mistake.OlderReadOnly), 8, "monotonic reads")]
    [InlineData(nameof(Mistake.AnotherPassed), 0, "containers")]
    [InlineData(nameof(Mistake.NothingPasses), 0, "leftovers")]
    public void A_mistake_of_a_member_is_found_by_what_its_clients_see(string name, int seed, params string[] promises)
    {
        var options = new ServiceOptions { Mistake = Enum.Parse<Mistake>(name) };
        SimulationFailure? failure = Search.For(
            seed, ServiceSeedTests.Count, tried => ServiceSimulation.Run(tried, options), output);
        Assert.Contains(failure?.Invariant, promises);
    }
}
