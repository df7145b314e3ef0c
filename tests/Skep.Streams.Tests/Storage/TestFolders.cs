using Skep.Linux;
using Skep.Streams.Storage;

namespace Skep.Streams.Tests.Storage;

/// <summary>Data directories with a small journal, which the test writes itself.</summary>
internal static class TestFolders
{
    public static readonly JournalSizes Sizes = new(FileBytes: 20_000, LargeBytes: 500);

    public static DataFolder Open(IDisk disk) => DataFolder.Open(
        disk, static e => throw new InvalidOperationException("the disk failed", e),
        new StorageOptions(static () => new DiskRoom(32_000, 1L << 30), TimeProvider.System) { HasThreads = false, Sizes = Sizes });
}
