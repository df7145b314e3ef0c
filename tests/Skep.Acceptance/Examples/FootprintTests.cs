namespace Skep.Acceptance.Examples;

public sealed class FootprintTests
{
    [Fact]
    public void A_small_leak_in_each_round_is_growth() => Assert.Equal(
        ["from 118 to 168 MiB", "from 39 to 64 threads", "from 89 to 114 open files"],
        Footprint.GrowthIn([.. Enumerable.Range(0, 40).Select(static round => new Footprint(100 + (2 * round), 30 + round, 80 + round))]));

    [Fact]
    public void A_warm_up_and_a_late_peak_are_not() => Assert.Empty(
        Footprint.GrowthIn([new(60, 10, 20), .. Enumerable.Repeat(new Footprint(150, 30, 80), 38), new(400, 90, 300)]));
}
