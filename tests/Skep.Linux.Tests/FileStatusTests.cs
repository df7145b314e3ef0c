namespace Skep.Linux.Tests;

public sealed class FileStatusTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-linux-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void It_tells_a_file_from_a_link_that_leads_to_it()
    {
        string file = Path.Combine(_directory.FullName, "file");
        string link = Path.Combine(_directory.FullName, "link");
        File.WriteAllText(file, "");
        File.SetUnixFileMode(file, WholeFile.Secret);
        File.CreateSymbolicLink(link, file);

        Assert.Equal((FileType.Regular, WholeFile.Secret), (FileStatus.Of(link)!.Value.Type, FileStatus.Of(link)!.Value.Mode));
        Assert.NotEqual(FileType.Regular, FileStatus.Of(link, followsLinks: false)!.Value.Type);
    }

    [Fact]
    public void There_is_none_of_a_file_that_is_not_there() => Assert.Null(FileStatus.Of(Path.Combine(_directory.FullName, "none")));
}
