using Swarmd.Install;

namespace Swarmd.Tests;

public sealed class An_uninstall_that_keeps_the_data
{
    [Fact]
    public void Prints_the_settings_that_it_deletes_without_the_join_token() => Assert.EndsWith(
        "as flags again:\n  streams = \"9092\"\n  coordination = \"2181\"",
        UninstallCommand.HowToResume("# A comment\n\nstreams = \"9092\"\njoin-token = \"SWMTKN-1-a-b\"\ncoordination = \"2181\"\n"),
        StringComparison.Ordinal);
}
