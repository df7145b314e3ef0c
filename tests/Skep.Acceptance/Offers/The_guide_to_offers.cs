namespace Skep.Acceptance.Offers;

// The guide may build the sample again, which other tests must not run meanwhile.
[Collection(nameof(TestFrameworks))]
public sealed class The_guide_to_offers
{
    [Fact]
    public Task Takes_a_newcomer_to_a_running_framework()
    {
        Programs.Need();
        return GuideTour.FollowAsync("concepts/offers.md");
    }

    [Fact]
    public async Task Shows_the_sample_as_it_is() =>
        Assert.Equal(
            await GuideTour.ReadAsync("samples/BatchFramework/Program.cs"), await GuideTour.ProgramInAsync("reference/offers-api.md"));
}
