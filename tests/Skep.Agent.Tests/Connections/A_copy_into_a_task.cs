using System.Formats.Tar;
using System.IO.Pipelines;
using Skep.Agent.Connections;
using Skep.Agent.Executors;

namespace Skep.Agent.Tests.Connections;

public sealed class A_copy_into_a_task : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-spool-").FullName;
    private readonly byte[] _archive = ArchiveOf(fileBytes: 300_000);
    private byte[]? _extracted;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(100_000)]
    [InlineData(0)]
    public async Task Arrives_whole_however_much_of_it_the_node_can_store(long maxBytes)
    {
        await new ArchiveSpool(_directory, maxBytes).ExtractAsync(new MemoryStream(_archive), ExtractAsync, default, default);

        Assert.Equal(_archive, _extracted);
        Assert.Empty(Directory.GetFileSystemEntries(_directory));
    }

    [Fact]
    public async Task Changes_nothing_if_its_client_leaves_halfway()
    {
        var connection = new Pipe();
        using var gone = new CancellationTokenSource();
        Task copying = ArchiveSpool.In(_directory).ExtractAsync(connection.Reader.AsStream(), ExtractAsync, gone.Token, default);
        await connection.Writer.WriteAsync(_archive.AsMemory(0, 200_000));

        await gone.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => copying);
        Assert.Null(_extracted);
    }

    [Fact]
    public async Task Changes_nothing_if_its_archive_is_truncated()
    {
        TaskRejectedException refusal = await Assert.ThrowsAsync<TaskRejectedException>(
            () => ArchiveSpool.In(_directory).ExtractAsync(new MemoryStream(_archive[..204_800]), ExtractAsync, default, default));

        Assert.Contains("ends in the middle of a file", refusal.Message, StringComparison.Ordinal);
        Assert.Null(_extracted);
    }

    [Fact]
    public async Task Is_finished_if_its_client_leaves_during_the_extraction()
    {
        using var gone = new CancellationTokenSource();

        await ArchiveSpool.In(_directory).ExtractAsync(new MemoryStream(_archive), LeaveAndExtractAsync, gone.Token, default);

        Assert.Equal(_archive, _extracted);

        async Task LeaveAndExtractAsync(Stream archive, CancellationToken ct)
        {
            await gone.CancelAsync();
            await ExtractAsync(archive, ct);
        }
    }

    private static byte[] ArchiveOf(int fileBytes)
    {
        using var archive = new MemoryStream();
        using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            writer.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, "data") { DataStream = new MemoryStream(new byte[fileBytes]) });
        }
        return archive.ToArray();
    }

    private async Task ExtractAsync(Stream archive, CancellationToken ct)
    {
        _extracted = [];
        using var received = new MemoryStream();
        await archive.CopyToAsync(received, ct);
        _extracted = received.ToArray();
    }
}
