namespace Skep.Streams.Tests.Groups;

/// <summary>Random faults, of which a seed replays any run.</summary>
[Slow]
public sealed class Groups_in_a_storm
{
    [Fact]
    public void End_with_each_partition_at_one_client()
    {
        foreach (int seed in Seeds.Take(25))
        {
            string? wrong = new StormOfClients(seed).Run();
            Assert.True(wrong is null, $"seed {seed}: {wrong}");
        }
    }
}
