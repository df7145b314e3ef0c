namespace Skep.Storage.Tests;

public sealed class VolumeDirectoryTests : Scratch
{
    [Fact]
    public void Only_an_empty_volume_can_be_claimed_and_activating_it_ends_the_claim()
    {
        Assert.True(Target.TryClaim("move"));
        Shell(Target.Data, "touch from-the-image");
        Assert.False(Target.TryClaim("other"));
        Assert.True(Target.TryClaim("move"));

        Stage("moved");
        Target.Activate(replaced: null);
        Target.DeleteStaging();

        Assert.False(Target.TryClaim("move"));
        Assert.Equal("_data\n_data/moved\n", Shell(Target.Parent, "find *"));
    }

    [Fact]
    public void Replaced_data_is_kept_in_another_volume()
    {
        Shell(Target.Data, "touch earlier");
        Stage("restored");

        Target.Activate(replaced: Source);
        Target.DeleteStaging();

        Assert.Equal(("restored\n", "earlier\n"), (Shell(Target.Data, "ls"), Shell(Source.Data, "ls")));
    }

    [Fact]
    public void A_staged_link_is_neither_activated_nor_followed()
    {
        Shell(Source.Data, "touch precious");
        Target.Stage(0);
        File.CreateSymbolicLink(Target.StagedTree, Source.Data);

        Assert.Throws<IOException>(() => Target.Activate(replaced: null));
        Target.DeleteStaging();

        Assert.Equal("precious\n", Shell(Source.Data, "ls"));
    }

    private void Stage(string file)
    {
        Target.Stage(0);
        Shell(Target.Staging, $"mkdir _data; touch _data/{file}");
    }
}
