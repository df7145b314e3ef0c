using System.Text;
using Microsoft.Win32.SafeHandles;
using Skep.Api;
using Skep.Linux;
using Skep.Storage.Trees;

namespace Skep.Storage;

/// <summary>
/// The directory of a local volume, <c>NAME/_data</c>. New data is staged beside it and swapped in atomically, so the volume never has a
/// part of it. The engine deletes all of <c>NAME</c> with the volume.
/// </summary>
public sealed class VolumeDirectory
{
    public const string DataName = "_data";

    private const string ExposedDumpName = ".skep-restore";
    private const uint RenameExchange = 2;
    private const long MaxReserveBytes = 1L << 30;
    private const long MinFreeBytes = 64 << 20;

    private static readonly TimeSpan SpaceCheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly string _stagingName = "skep-staging";

    /// <exception cref="IOException">The path is not such a directory.</exception>
    public VolumeDirectory(string data) => Data = Path.GetFileName(data) == DataName && IsDirectory(data) ? data
        : throw new IOException(
            $"swarmd cannot access the volume's directory {data}, or that is a link. It needs root, and in a container, the engine's "
            + "volumes mounted at the same path");

    private VolumeDirectory(string data, string stagingName) => (Data, _stagingName) = (data, stagingName);

    public string Data { get; }

    public string Parent => Path.GetDirectoryName(Data)!;

    /// <summary>Whether less than 64 MiB are free, and less than 1 % of the disk.</summary>
    public bool IsDiskFull => new DriveInfo(Data) is var disk && disk.AvailableFreeSpace < Math.Min(disk.TotalSize / 100, MinFreeBytes);

    public string Staging => Path.Combine(Parent, _stagingName);

    public string StagedTree => Path.Combine(Staging, DataName);

    /// <summary>The input of a command, which starts only once that is complete.</summary>
    public string StagedDump => Path.Combine(Staging, "dump");

    private string ClaimFile => Path.Combine(Parent, "skep-claim");

    /// <summary>A directory that tasks bind. Its parent is not Skep's, so the staging directory is hidden.</summary>
    /// <exception cref="IOException">The path is no directory.</exception>
    public static VolumeDirectory OfHostPath(string path)
    {
        string resolved = Directory.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName.TrimEnd('/') ?? path;
        return IsDirectory(resolved)
            ? new(resolved, $".skep-staging-{Path.GetFileName(resolved)}")
            : throw new IOException($"{UserText.Short(path)} is not a directory");
    }

    /// <summary>Whether an operation found the volume empty, and has not activated it. Only then may it be deleted.</summary>
    public bool IsClaimedBy(string operationId) => File.Exists(ClaimFile) && File.ReadAllText(ClaimFile) == operationId;

    /// <returns>False if the volume has data from elsewhere.</returns>
    public bool TryClaim(string operationId)
    {
        if (!Directory.EnumerateFileSystemEntries(Data).Any())
        {
            WholeFile.Write(ClaimFile, Encoding.UTF8.GetBytes(operationId));
        }
        return IsClaimedBy(operationId);
    }

    /// <summary>Creates an empty staging directory.</summary>
    /// <exception cref="IOException">The data would leave less than 5 % of the disk free, and less than 1 GiB.</exception>
    public void Stage(long sizeBytes)
    {
        DeleteStaging();
        CheckSpace(sizeBytes);
        Directory.CreateDirectory(Staging, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    /// <exception cref="IOException"><see cref="Stage"/> would not accept this much data.</exception>
    public void CheckSpace(long sizeBytes)
    {
        if (!HasSpaceFor(sizeBytes))
        {
            var disk = new DriveInfo(Parent);
            long reserve = ReserveOf(disk);
            throw new IOException(
                $"not enough disk space for {(sizeBytes > 0 ? ByteSizes.Format(sizeBytes) : "the data")} in {Parent}: "
                + $"{ByteSizes.Format(disk.AvailableFreeSpace)} is free, and {ByteSizes.Format(reserve)} must remain. Free some space, "
                + "or choose another node");
        }
    }

    /// <summary>Whether <see cref="Stage"/> would accept this much data.</summary>
    public bool HasSpaceFor(long sizeBytes)
    {
        var disk = new DriveInfo(Parent);
        return disk.AvailableFreeSpace - ReserveOf(disk) >= sizeBytes;
    }

    /// <summary>Like <see cref="WriteWithoutSyncAsync"/>, but the data is durable afterwards.</summary>
    public async Task WriteAsync(Func<CancellationToken, Task> write, TimeProvider time, CancellationToken ct)
    {
        // A sync reports only the errors since its descriptor was opened.
        using var parent = Inode.OpenRoot(Parent);
        using SafeFileHandle handle = parent.Open(FileCalls.ReadOnly);
        await WriteWithoutSyncAsync(write, time, ct);
        await BlockingWork.RunAsync(() => parent.Check(FileCalls.SyncFileSystem(handle), "sync"));
    }

    /// <summary>Writes to the staging directory. It gives up before the disk is full, since running tasks need it.</summary>
    public async Task WriteWithoutSyncAsync(Func<CancellationToken, Task> write, TimeProvider time, CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task writing = write(ending.Token);
        try
        {
            while (await Task.WhenAny(writing, Task.Delay(SpaceCheckInterval, time, CancellationToken.None)) != writing)
            {
                CheckSpace(0);
            }
        }
        finally
        {
            await ending.CancelAsync();
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await writing;
    }

    /// <summary>A snapshot that was made straight from a host directory has that directory's name.</summary>
    public void AdoptStagedTree()
    {
        if (Directory.GetFileSystemEntries(Staging) is [var only] && only != StagedTree && IsDirectory(only))
        {
            Directory.Move(only, StagedTree);
        }
    }

    /// <summary>Moves the staged dump into the volume, so that a task can open it.</summary>
    /// <returns>Its name there.</returns>
    public string ExposeDump()
    {
        File.SetUnixFileMode(StagedDump, UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
        return Libc.Rename(StagedDump, Path.Combine(Data, ExposedDumpName)) == 0 ? ExposedDumpName : throw Libc.Failed("moving the dump");
    }

    public void HideDump() => File.Delete(Path.Combine(Data, ExposedDumpName));

    /// <summary>Makes the staged tree the volume's data.</summary>
    /// <param name="replaced">An empty volume that gets the present data; null if that is to be deleted with the staging directory.</param>
    public void Activate(VolumeDirectory? replaced)
    {
        if (!IsDirectory(StagedTree))
        {
            throw new IOException("the backup does not contain a volume's directory");
        }
        File.Delete(ClaimFile);
        if (replaced is not null)
        {
            // In this order, the present data is never in the staging directory.
            File.Delete(replaced.ClaimFile);
            Exchange(StagedTree, replaced.Data);
        }
        Exchange(replaced?.Data ?? StagedTree, Data);

        // Only now, because a stalled sync must not delay the exchange until tasks run again.
        WholeFile.SyncDirectory(replaced?.Parent ?? Staging);
        WholeFile.SyncDirectory(Parent);
    }

    /// <summary>Gives the data to an empty volume, and leaves this one empty and without an identity.</summary>
    public void MoveDataTo(VolumeDirectory empty)
    {
        File.Delete(empty.ClaimFile);
        Exchange(Data, empty.Data);
        File.Delete(Path.Combine(Parent, IdentityFile.Name));
        WholeFile.SyncDirectory(empty.Parent);
        WholeFile.SyncDirectory(Parent);
    }

    public void DeleteStaging()
    {
        if (!IsDirectory(Staging))
        {
            return;
        }
        HideDump();

        // The tree may have the maximum depth by itself.
        foreach (string directory in ((string[])[StagedTree, Staging]).Where(IsDirectory))
        {
            using var root = Inode.OpenRoot(directory);
            root.Clear();
        }
        Directory.Delete(Staging);
    }

    private static bool IsDirectory(string path) => new DirectoryInfo(path) is { Exists: true, LinkTarget: null };

    private static void Exchange(string first, string second)
    {
        if (FileCalls.Rename(FileCalls.CurrentDirectory, first, FileCalls.CurrentDirectory, second, RenameExchange) < 0)
        {
            throw Libc.Failed($"exchanging {first} and {second}");
        }
    }

    private static long ReserveOf(DriveInfo disk) => Math.Min(disk.TotalSize / 20, MaxReserveBytes);
}
