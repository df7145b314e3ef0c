using System.Text;

namespace Skep.Linux.Tests;

public sealed class WholeFileTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-linux-");

    private string Target => Path.Combine(_directory.FullName, "file");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData(WholeFile.Secret)]
    [InlineData(WholeFile.Public)]
    public void A_file_has_its_content_and_mode_and_nothing_is_left_beside_it(UnixFileMode mode)
    {
        WholeFile.Write(Target, "content"u8, mode);

        Assert.Equal("content", File.ReadAllText(Target));
        Assert.Equal(mode, File.GetUnixFileMode(Target));
        Assert.Equal([Target], Directory.GetFileSystemEntries(_directory.FullName));
    }

    [Fact]
    public async Task A_reader_sees_the_old_file_or_the_new_one_and_never_half_of_either()
    {
        (string? a, string? b) = (new string('a', 300_000), new string('b', 200_000));
        WholeFile.Write(Target, Encoding.ASCII.GetBytes(a));
        using var stop = new CancellationTokenSource();
        var writer = Task.Run(() =>
        {
            for (int i = 0; !stop.IsCancellationRequested; i++)
            {
                WholeFile.Write(Target, Encoding.ASCII.GetBytes(i % 2 == 0 ? b : a));
            }
        });

        for (int i = 0; i < 300; i++)
        {
            string seen = File.ReadAllText(Target);
            Assert.True(seen == a || seen == b, $"read {seen.Length} characters that were never written");
        }

        await stop.CancelAsync();
        await writer.WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Fact]
    public void Leftovers_of_an_interrupted_write_do_not_disturb_the_next()
    {
        File.WriteAllText(Path.Combine(_directory.FullName, ".file.new"), "half");

        WholeFile.Write(Target, "whole"u8);

        Assert.Equal("whole", File.ReadAllText(Target));
    }

    [Fact]
    public void A_link_at_the_files_path_is_replaced_and_not_followed()
    {
        string elsewhere = Path.Combine(_directory.FullName, "elsewhere");
        File.WriteAllText(elsewhere, "untouched");
        File.CreateSymbolicLink(Path.Combine(_directory.FullName, ".file.new"), elsewhere);
        File.CreateSymbolicLink(Target, elsewhere);

        WholeFile.Write(Target, "new"u8);

        Assert.Equal("untouched", File.ReadAllText(elsewhere));
        Assert.Null(new FileInfo(Target).LinkTarget);
    }

    [Fact]
    public void A_write_that_fails_leaves_the_old_file_and_nothing_else()
    {
        Directory.CreateDirectory(Target);

        Assert.ThrowsAny<Exception>(() => WholeFile.Write(Target, "new"u8));

        Assert.Equal([Target], Directory.GetFileSystemEntries(_directory.FullName));
    }
}
