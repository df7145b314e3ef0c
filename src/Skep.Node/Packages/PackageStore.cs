using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.Linux;
using Skep.V1;

namespace Skep.Node.Packages;

/// <summary>A package on this node's disk.</summary>
/// <param name="Path">Its file, which may be deleted when newer packages arrive. An open handle stays valid.</param>
internal sealed record StoredPackage(PackageDescription Description, string Path);

/// <summary>
/// This node's packages: uploaded ones, and its own binaries, which are archived on first request. Each file is named by its digest, and
/// has a description next to it.
/// </summary>
/// <param name="directory">Created on demand.</param>
/// <param name="binaries">The directory with this node's binaries.</param>
internal sealed class PackageStore(string directory, string binaries)
{
    /// <summary>How many packages are kept: the newest.</summary>
    public const int MaxKept = 3;

    private const int DigestLength = 64;
    private const int MaxTextLength = 64;
    private const string About = ".about";
    private const string Part = ".part";

    // Longer than any upload takes.
    private static readonly TimeSpan Abandoned = TimeSpan.FromHours(6);

    private readonly Lock _gate = new();
    private Task<StoredPackage>? _own;

    /// <summary>Finds a package by its digest, including the one with this node's binaries.</summary>
    public async Task<StoredPackage?> FindAsync(string digest, CancellationToken ct)
    {
        if (digest.Length != DigestLength || !digest.All(char.IsAsciiHexDigitLower))
        {
            return null;
        }

        if (Look(digest) is { } kept)
        {
            return kept;
        }

        try
        {
            StoredPackage own = await OwnAsync(ct);
            return own.Description.Digest == digest ? own : null;
        }
        catch (PackageException)
        {
            // If this node's binaries cannot be archived, the digest is not theirs.
            return null;
        }
    }

    /// <summary>The package with this node's binaries.</summary>
    /// <exception cref="PackageException">They cannot be archived.</exception>
    public Task<StoredPackage> OwnAsync(CancellationToken ct)
    {
        lock (_gate)
        {
            if (_own is null or { IsCompleted: true, IsCompletedSuccessfully: false }
                || (_own.IsCompletedSuccessfully && !File.Exists(_own.Result.Path)))
            {
                // The first caller may disconnect while others still wait.
                _own = Task.Run(
                    () => WriteAsync(
                        file => OwnBinaries.ArchiveAsync(binaries, file, CancellationToken.None),
                        new PackageDescription { Version = SkepMark.Version },
                        CancellationToken.None),
                    CancellationToken.None);
            }

            return _own.WaitAsync(ct);
        }
    }

    /// <summary>Stores an uploaded or downloaded package.</summary>
    /// <param name="write">Writes the file's content.</param>
    /// <param name="expected">Its metadata. The digest, size and architecture are verified if given; the other fields are copied.</param>
    /// <exception cref="PackageException">It is invalid, does not match its metadata, or does not fit on the disk.</exception>
    public async Task<StoredPackage> WriteAsync(Func<Stream, Task> write, PackageDescription expected, CancellationToken ct)
    {
        if (expected.Version.Length > MaxTextLength || expected.Architecture.Length > MaxTextLength)
        {
            throw new PackageException(
                StatusCode.InvalidArgument, $"a package's version and architecture are limited to {MaxTextLength} characters");
        }

        WholeFile.MakeOwnerOnlyDirectory(directory);
        PackageFile.CheckFreeSpace(directory, 0, expected.SizeBytes);
        string part = Path.Combine(directory, Path.GetRandomFileName() + Part);
        try
        {
            PackageDescription description;
            await using (var file = new FileStream(part, new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.ReadWrite,
                UnixCreateMode = WholeFile.Secret,
            }))
            {
                await using var written = new PackageFile(file, directory);
                await write(written);
                description = new PackageDescription
                {
                    Digest = written.Digest,
                    SizeBytes = written.Length,
                    Version = expected.Version,
                };
                CheckSame(expected, description);
                file.Position = 0;
                string architecture = await PackageContent.CheckAsync(file, ct);
                description.Architecture =
                    architecture.Length == 0 || expected.Architecture.Length == 0 || architecture == expected.Architecture
                    ? expected.Architecture.Length > 0 ? expected.Architecture : architecture
                    : throw new PackageException(
                        StatusCode.InvalidArgument, $"the package has binaries for {architecture}, not for {expected.Architecture}");
                file.Flush(flushToDisk: true);
            }

            // The description first, so that no package is without one.
            string path = Path.Combine(directory, description.Digest);
            WholeFile.Write(path + About, description.ToByteArray());
            File.Move(part, path, overwrite: true);
            Prune(path);
            WholeFile.SyncDirectory(directory);
            return new StoredPackage(description, path);
        }
        catch (IOException e)
        {
            throw new PackageException(StatusCode.ResourceExhausted, $"the package cannot be written to {directory}: {e.Message}");
        }
        finally
        {
            File.Delete(part);
        }
    }

    private StoredPackage? Look(string digest)
    {
        string path = Path.Combine(directory, digest);
        try
        {
            return File.Exists(path)
                ? new StoredPackage(PackageDescription.Parser.ParseFrom(File.ReadAllBytes(path + About)), path)
                : null;
        }
        catch (Exception e) when (e is IOException or InvalidProtocolBufferException)
        {
            // It is being deleted or has no description; treat it as missing.
            return null;
        }
    }

    private static void CheckSame(PackageDescription expected, PackageDescription actual)
    {
        if (expected.SizeBytes > 0 && expected.SizeBytes != actual.SizeBytes)
        {
            throw new PackageException(
                StatusCode.InvalidArgument,
                $"the package has {actual.SizeBytes} bytes, but {expected.SizeBytes} were expected: the upload was truncated; try again");
        }

        if (expected.Digest.Length > 0 && expected.Digest != actual.Digest)
        {
            throw new PackageException(
                StatusCode.InvalidArgument,
                $"the package has the SHA-256 {actual.Digest}, but {expected.Digest} was expected: the file is different or "
                + "was corrupted in transit");
        }
    }

    /// <summary>Removes the oldest packages, and what an interrupted write left.</summary>
    /// <param name="newest">The newest file, regardless of timestamps.</param>
    private void Prune(string newest)
    {
        FileInfo[] files = new DirectoryInfo(directory).GetFiles();
        IEnumerable<FileInfo> old = files.Where(static f => f.Name.Length == DigestLength && f.Extension.Length == 0)
            .OrderByDescending(f => f.FullName == Path.GetFullPath(newest)).ThenByDescending(static f => f.LastWriteTimeUtc)
            .Skip(MaxKept);
        foreach (FileInfo file in old)
        {
            file.Delete();
            File.Delete(file.FullName + About);
        }

        foreach (FileInfo file in files.Where(static f => f.Extension == Part && f.LastWriteTimeUtc < DateTime.UtcNow - Abandoned))
        {
            file.Delete();
        }
    }
}
