namespace Skep.Acceptance.Coordination;

/// <summary>The quick start of docs/concepts/coordination.md.</summary>
public sealed class Tour_of_the_guide
{
    [Fact]
    public async Task Its_lines_do_what_it_says()
    {
        Programs.Need();
        Judges.NeedZooKeeper();

        Assert.Equal(
            await GuideTour.ReadAsync("samples/CoordinationTour/Program.cs"), await GuideTour.ProgramInAsync("concepts/coordination.md"));
        await GuideTour.FollowAsync("concepts/coordination.md");
    }
}
