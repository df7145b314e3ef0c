using Skep.Node.Upgrades;

namespace Skep.Node.Tests.Upgrades;

public sealed class Memory_of_an_upgrade : IDisposable
{
    private readonly string _state = Directory.CreateTempSubdirectory("skep-upgrade-").FullName;

    public void Dispose() => Directory.Delete(_state, recursive: true);

    [Fact]
    public void Takes_an_explanation_from_programs_that_are_being_tried_only()
    {
        var directory = new UpgradeDirectory(_state);
        directory.Explain("the port is taken");
        Assert.Null(directory.Why);

        directory.Prepare();
        directory.Try("abc@1");
        directory.Explain("the log has another format");

        Assert.Equal(("abc@1", "the log has another format"), (directory.Trial, directory.Why));
    }

    [Fact]
    public void Ends_with_the_programs_that_serve()
    {
        var directory = new UpgradeDirectory(_state);
        directory.Prepare();
        directory.Try("abc@1");
        directory.Succeed("abc@1", "its looks");

        Assert.Equal((null, "abc@1", null), (directory.Trial, directory.Installed("its looks"), directory.Failed));
        Assert.Null(directory.Installed("another's, since somebody put other programs there"));
        Assert.False(Directory.Exists(directory.Before));
    }

    [Fact]
    public void Keeps_why_a_package_could_not_be_used()
    {
        var directory = new UpgradeDirectory(_state);
        directory.Prepare();
        directory.Try("abc@1");
        directory.Fail("abc@1", "it ended\nat once");

        Assert.Equal(("abc@1", "it ended\nat once"), directory.Failed);
        Assert.Null(directory.Trial);
    }
}
