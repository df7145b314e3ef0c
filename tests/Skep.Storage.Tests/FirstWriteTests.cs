namespace Skep.Storage.Tests;

public sealed class FirstWriteTests : Scratch
{
    [Theory]
    [InlineData("true", false)]
    [InlineData("chown -R 999 .; chmod 700 . defaults; cat defaults/file", false)]
    [InlineData("echo more >> defaults/file", true)]
    [InlineData("touch -d 2000-01-01 new", true)]
    [InlineData("rm defaults/file", true)]
    [InlineData("mkdir empty", true)]
    public void Only_a_change_of_files_after_the_start_is_a_write(string container, bool isWritten)
    {
        var first = new FirstWrite(Source.Data);
        first.MarkStart();
        Shell(Source.Data, "mkdir defaults; echo > defaults/file; touch -d 2020-01-01 . defaults defaults/file ../skep-started");

        Shell(Source.Data, container);

        Assert.Equal(isWritten, first.HasHappened(startedAt: DateTimeOffset.MaxValue));
    }
}
