using Skep.Linux;
using Skep.Streams.Storage;

namespace Skep.Streams.Tests.Storage;

/// <summary>Data directories with a small journal, which the test writes itself.</summary>
internal static class TestDirectories
{
    public static readonly JournalSizes Sizes = new(FileBytes: 20_000, LargeBytes: 500);

    public static DataDirectory Open(IDisk disk) => DataDirectory.Open(
        disk, static e => throw new InvalidOperationException("the disk failed", e),
        new StorageOptions(static () => new DiskCapacity(32_000, 1L << 30), TimeProvider.System) { HasThreads = false, Sizes = Sizes });
}
