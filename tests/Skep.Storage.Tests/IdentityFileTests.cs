using Skep.V1;

namespace Skep.Storage.Tests;

public sealed class IdentityFileTests : Scratch
{
    private static readonly VolumeIdentity Identity = new() { Id = "abc", Generation = 7 };

    private IdentityFile Marker => new(Target.Parent, Target.Data);

    [Fact]
    public void An_identity_is_read_back_and_is_not_among_the_data()
    {
        Assert.Null(Marker.Inspect().Identity);
        var superseded = new VolumeIdentity(Identity) { IsSuperseded = true, SupersededBy = "node-2" };

        Marker.Write(superseded);

        Assert.Equal(superseded, Marker.Inspect().Identity);
        Assert.False(Marker.Inspect().HasData);
    }

    [Fact]
    public void A_volume_that_its_application_empties_keeps_its_identity()
    {
        Shell(Target.Data, "touch spooled");
        Marker.Write(Identity);

        Shell(Target.Data, "rm spooled");

        Assert.Equal(Identity, Marker.Inspect().Identity);
    }

    [Theory]
    [InlineData("mkdir _data", false)]
    [InlineData("ln -s /nonexistent _data", false)]
    [InlineData("cp -a away _data", true)]
    public void Another_directory_in_place_of_the_data_has_its_identity_only_if_it_has_data(string replace, bool keepsIdentity)
    {
        Shell(Target.Data, "touch rows");
        IdentityFile marker = Marker;
        marker.Write(Identity);

        Shell(Target.Parent, $"mv _data away && {replace}");

        Assert.Equal(keepsIdentity ? Identity : null, marker.Inspect().Identity);
    }

    [Theory]
    [InlineData("")]
    [InlineData("1\nabc\n7\n")]
    [InlineData("1\nabc\n-7\n1\ncurrent\n\n")]
    [InlineData("2\nabc\n7\n1\ncurrent\n\n")]
    public void A_file_that_cannot_be_understood_is_no_identity(string text)
    {
        Shell(Target.Data, "touch rows");
        File.WriteAllText(Path.Combine(Target.Parent, IdentityFile.Name), text);

        Assert.Null(Marker.Inspect().Identity);
    }
}
