using System.Formats.Tar;
using Swarmctl.Tasks;

namespace Swarmctl.Tests.Tasks;

public sealed class A_copy_that_ends_early : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("skep-copy-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Leaves_the_file_that_it_would_have_replaced()
    {
        string path = Path.Combine(_root, "data");
        await File.WriteAllTextAsync(path, "precious");
        using var archive = new MemoryStream();
        await using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            await writer.WriteEntryAsync(
                new PaxTarEntry(TarEntryType.RegularFile, "data") { DataStream = new MemoryStream(new byte[9000]) });
        }

        await Assert.ThrowsAsync<UserException>(
            () => TaskArchive.ExtractAsync(new MemoryStream(archive.ToArray()[..5000]), path, TestContext.Current.CancellationToken));

        Assert.Equal("precious", await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(_root))));
    }

    [Fact]
    public async Task Is_not_sent_as_a_complete_archive()
    {
        bool hasEnded = false;

        await Assert.ThrowsAsync<UserException>(
            () => TaskArchive.ArchiveAsync(Path.Combine(_root, "vanished"), name: null, SendAsync, TestContext.Current.CancellationToken));

        Assert.False(hasEnded);

        async Task SendAsync(Stream archive, CancellationToken ct)
        {
            await archive.CopyToAsync(Stream.Null, ct);
            hasEnded = true;
        }
    }
}
