using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.Linux;
using Skep.V1;

namespace Skep.Node.Packages;

/// <summary>A package on this node's disk.</summary>
/// <param name="Description">What it is.</param>
/// <param name="Path">Its file, which may go when newer packages come. Who has it open keeps it.</param>
internal sealed record KeptPackage(PackageDescription Description, string Path);

/// <summary>
/// The packages that this node has: those that it was given, and its own programs, which it packs when somebody first asks for them. Each
/// lies in a file that has its digest as name, with its description beside it.
/// </summary>
/// <param name="directory">Where they lie; it is created when it is needed.</param>
/// <param name="programs">The folder with this node's own programs.</param>
internal sealed class PackageStore(string directory, string programs)
{
    /// <summary>How many packages are kept: the newest.</summary>
    public const int MaxKept = 3;

    private const int DigestLength = 64;
    private const int MaxTextLength = 64;
    private const string About = ".about";
    private const string Part = ".part";

    // Longer than any package takes to come.
    private static readonly TimeSpan Abandoned = TimeSpan.FromHours(6);

    private readonly Lock _gate = new();
    private Task<KeptPackage>? _own;

    /// <summary>Finds a package by its digest, also where it is of this node's own programs.</summary>
    public async Task<KeptPackage?> FindAsync(string digest, CancellationToken ct)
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
            KeptPackage own = await OwnAsync(ct);
            return own.Description.Digest == digest ? own : null;
        }
        catch (PackageException)
        {
            // Where the own programs cannot be packed, it is none of them.
            return null;
        }
    }

    /// <summary>This node's own programs.</summary>
    /// <exception cref="PackageException">They cannot be packed.</exception>
    public Task<KeptPackage> OwnAsync(CancellationToken ct)
    {
        lock (_gate)
        {
            if (_own is null or { IsCompleted: true, IsCompletedSuccessfully: false }
                || (_own.IsCompletedSuccessfully && !File.Exists(_own.Result.Path)))
            {
                // Whoever asked first may hang up; the others still wait for it.
                _own = Task.Run(
                    () => WriteAsync(
                        file => OwnBinaries.PackAsync(programs, file, CancellationToken.None),
                        new PackageDescription { Version = SkepMark.Version },
                        CancellationToken.None),
                    CancellationToken.None);
            }

            return _own.WaitAsync(ct);
        }
    }

    /// <summary>Keeps a package that comes from elsewhere.</summary>
    /// <param name="write">Writes the file, from its beginning to its end.</param>
    /// <param name="said">What is known of it. A digest, a size or an architecture must be right; the others are taken over.</param>
    /// <exception cref="PackageException">It is no package, not the one that was described, or there is no room for it.</exception>
    public async Task<KeptPackage> WriteAsync(Func<Stream, Task> write, PackageDescription said, CancellationToken ct)
    {
        if (said.Version.Length > MaxTextLength || said.Architecture.Length > MaxTextLength)
        {
            throw new PackageException(
                StatusCode.InvalidArgument, $"the version and the architecture of a package have at most {MaxTextLength} characters");
        }

        WholeFile.MakeOwnerOnlyDirectory(directory);
        PackageFile.CheckRoom(directory, 0, said.SizeBytes);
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
                    Version = said.Version,
                };
                CheckSame(said, description);
                file.Position = 0;
                string architecture = await PackageContent.CheckAsync(file, ct);
                description.Architecture = architecture.Length == 0 || said.Architecture.Length == 0 || architecture == said.Architecture
                    ? said.Architecture.Length > 0 ? said.Architecture : architecture
                    : throw new PackageException(
                        StatusCode.InvalidArgument, $"the package has programs for {architecture}, and {said.Architecture} was expected");
                file.Flush(flushToDisk: true);
            }

            // The description first, so that no package is without one.
            string path = Path.Combine(directory, description.Digest);
            WholeFile.Write(path + About, description.ToByteArray());
            File.Move(part, path, overwrite: true);
            Prune(path);
            WholeFile.SyncDirectory(directory);
            return new KeptPackage(description, path);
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

    private KeptPackage? Look(string digest)
    {
        string path = Path.Combine(directory, digest);
        try
        {
            return File.Exists(path)
                ? new KeptPackage(PackageDescription.Parser.ParseFrom(File.ReadAllBytes(path + About)), path)
                : null;
        }
        catch (Exception e) when (e is IOException or InvalidProtocolBufferException)
        {
            // It goes just now, or lost its description: as good as not there.
            return null;
        }
    }

    private static void CheckSame(PackageDescription said, PackageDescription came)
    {
        if (said.SizeBytes > 0 && said.SizeBytes != came.SizeBytes)
        {
            throw new PackageException(
                StatusCode.InvalidArgument,
                $"the package has {came.SizeBytes} bytes, and {said.SizeBytes} were expected: it was cut off on its way; send it again");
        }

        if (said.Digest.Length > 0 && said.Digest != came.Digest)
        {
            throw new PackageException(
                StatusCode.InvalidArgument,
                $"the package has the SHA-256 {came.Digest}, and {said.Digest} was expected: it is another file, or was damaged on its "
                + "way");
        }
    }

    /// <summary>Removes the oldest packages, and what an interrupted write left.</summary>
    /// <param name="newest">The file that came just now, whatever the clock says.</param>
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
