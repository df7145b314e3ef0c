using System.Formats.Tar;
using Swarmctl.Tasks;

namespace Swarmctl.Tests.Tasks;

public sealed class Special_files_of_a_task : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("skep-copy-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Are_left_out_of_a_copy_and_named()
    {
        using var archive = new MemoryStream();
        await using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            await writer.WriteEntryAsync(new PaxTarEntry(TarEntryType.Fifo, "queue"));
        }
        archive.Position = 0;

        Assert.Equal(["queue"], await TaskArchive.ExtractAsync(archive, _root, TestContext.Current.CancellationToken));
        Assert.Empty(Directory.GetFileSystemEntries(_root));
    }
}
