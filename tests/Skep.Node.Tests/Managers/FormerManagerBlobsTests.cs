using Grpc.Core;
using Skep.Node.Managers;
using Skep.V1;

namespace Skep.Node.Tests.Managers;

public sealed class FormerManagerBlobsTests : IDisposable
{
    private static readonly string Last = new('a', 64);
    private static readonly string Redundant = new('b', 64);

    private readonly string _root = Directory.CreateTempSubdirectory("skep-images-").FullName;
    private readonly KeptLog _log = new();

    private string Images => Path.Combine(_root, "images");

    public void Dispose()
    {
        _log.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task Blobs_are_deleted_only_once_the_leader_confirms_other_copies()
    {
        Directory.CreateDirectory(Images);
        Array.ForEach([Last, Redundant], hex => File.WriteAllText(Path.Combine(Images, hex + ".zst"), ""));

        string? reason = await DeleteAsync(static () => throw new RpcException(new(StatusCode.Unavailable, "no leader")));
        Assert.Contains("no leader", reason, StringComparison.Ordinal);
        Assert.Equal(2, Directory.GetFiles(Images).Length);

        reason = await DeleteAsync(static () => new() { Digests = { "sha256:" + Last } });
        Assert.Contains("Promote this node", reason, StringComparison.Ordinal);
        Assert.Equal([Last + ".zst"], Directory.GetFiles(Images).Select(Path.GetFileName));

        Assert.Null(await DeleteAsync(static () => new()));
        Assert.False(Directory.Exists(Images));
    }

    [Fact]
    public async Task A_worker_without_blobs_calls_no_manager() =>
        Assert.Null(await DeleteAsync(static () => throw new InvalidOperationException("called")));

    private Task<string?> DeleteAsync(Func<BlobDigests> lastCopies) =>
        new FormerManagerBlobs(new(Images, TimeProvider.System), (_, _) => Task.FromResult(lastCopies()), TimeProvider.System, _log)
            .TryDeleteAsync(TestContext.Current.CancellationToken);
}
