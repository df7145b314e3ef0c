using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Files;

/// <summary>
/// Writes a command's output file. A regular file is replaced atomically: a temporary file beside it is written, synced and renamed, and
/// then the directory is synced. The new file keeps the mode and owner of the old one. A symbolic link stays, and the file it points to is
/// replaced. Devices, pipes and open descriptors (<c>/dev/stdout</c>, or <c>-</c>) are written to directly.
/// </summary>
internal static class OutputFile
{
    /// <summary>Only the owner may read and write.</summary>
    public const UnixFileMode Secret = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>The usual mode: everyone may read, unless the umask forbids it.</summary>
    public const UnixFileMode Readable = Secret | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private const UnixFileMode GroupBits = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute;
    private const int MaxLinks = 40;

    /// <summary>Refuses to replace a file without permission.</summary>
    /// <exception cref="UserException">The file exists already, or the path is a directory.</exception>
    public static void CheckFree(string path, bool replace)
    {
        if (Directory.Exists(path))
        {
            throw new UserException($"{path} is a directory; specify a file in it");
        }
        if (!replace && Descriptor(path) is null && FileStatus.Of(path) is { Type: FileType.Regular })
        {
            throw new UserException($"{path} already exists; specify another file, or overwrite it with --force");
        }
    }

    /// <summary>Writes the file; see <see cref="WriteAsync"/>.</summary>
    public static long Write(string path, UnixFileMode mode, bool replace, CommandEnvironment around, Action<Stream> write) =>
        WriteAsync(path, mode, replace, around, stream =>
        {
            write(stream);
            return Task.CompletedTask;
        }).GetAwaiter().GetResult();

    /// <summary>Writes the file.</summary>
    /// <param name="mode">The mode of a new file.</param>
    /// <param name="replace">Whether a regular file may be replaced.</param>
    /// <param name="around">
    /// Holds standard output. If the file is standard output, the command's messages go to standard error from then on.
    /// </param>
    /// <param name="write">Writes the content, from the beginning to the end.</param>
    /// <returns>How many bytes were written.</returns>
    /// <exception cref="UserException">The file cannot be written; a regular file has its old content then.</exception>
    public static async Task<long> WriteAsync(
        string path, UnixFileMode mode, bool replace, CommandEnvironment around, Func<Stream, Task> write)
    {
        try
        {
            CheckFree(path, replace);
            if (OpenInPlace(path, around) is { } direct)
            {
                var counted = new CountingStream(direct);
                await using (counted)
                {
                    await write(counted);
                }
                return counted.Written;
            }
            return await ReplaceAsync(Resolve(path), mode, replace, write);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException && !Posix.IsBrokenPipe(e))
        {
            throw new UserException($"{path} cannot be written: {e.Message}");
        }
    }

    /// <summary>Opens a file for output that arrives over time, such as a capture. An existing file is truncated, not replaced.</summary>
    public static Stream OpenForStreaming(string path, CommandEnvironment around) =>
        OpenInPlace(path, around) ?? new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.Read);

    /// <summary>The file that a path leads to after all symbolic links; the file itself need not exist.</summary>
    public static string Resolve(string path)
    {
        for (int links = 0; links < MaxLinks; links++)
        {
            string directory = Posix.RealPath(
                Path.GetDirectoryName(path) is { Length: > 0 } given ? given : path.StartsWith('/') ? "/" : ".");
            string file = Path.Combine(directory, Path.GetFileName(path));
            if (new FileInfo(file).LinkTarget is not { } target)
            {
                return file;
            }
            path = Path.Combine(directory, target);
        }
        throw new IOException("too many levels of symbolic links");
    }

    private static async Task<long> ReplaceAsync(string path, UnixFileMode mode, bool replace, Func<Stream, Task> write)
    {
        FileStatus? old = FileStatus.Of(path);

        // A random name: processes in different containers can have the same id.
        string part = $"{path}.{Path.GetRandomFileName()}.part";
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            Share = FileShare.None,
            UnixCreateMode = old is null ? mode : Secret,
        };
        var file = new FileStream(part, options);
        try
        {
            long size;
            await using (file)
            {
                await write(file);
                if (old is { } before)
                {
                    CopyPermissions(before, file.SafeFileHandle);
                }
                file.Flush(flushToDisk: true);
                size = file.Length;
            }
            File.Move(part, path, overwrite: replace);
            WholeFile.SyncDirectory(Path.GetDirectoryName(path)!);
            return size;
        }
        catch
        {
            File.Delete(part);
            throw;
        }
    }

    // Only root can change a file's owner. If the group cannot be kept, its permissions are removed, because they were meant for the old
    // group.
    private static void CopyPermissions(FileStatus old, SafeFileHandle file)
    {
        bool groupKept = Posix.ChangeOwner(file, old.User, old.Group) || Posix.ChangeOwner(file, Posix.Same, old.Group);
        File.SetUnixFileMode(file, groupKept ? old.Mode : old.Mode & ~GroupBits);
    }

    private static Stream? OpenInPlace(string path, CommandEnvironment around)
    {
        switch (Descriptor(path))
        {
            case 1:
                around.Output.Flush();
                around.Output = around.Error;
                return around.KeyOutput();
            case { } number:
                return new DescriptorStream(number);
            default:
                return FileStatus.Of(path) is { Type: not FileType.Regular }
                    ? new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, 0)
                    : null;
        }
    }

    // An open descriptor is used directly: opened again by its name, a file that the shell appends to would be overwritten from the
    // beginning.
    private static int? Descriptor(string path)
    {
        if (path is "-" or "/dev/stdout")
        {
            return 1;
        }
        if (path == "/dev/stderr")
        {
            return 2;
        }
        string? number = path.StartsWith("/dev/fd/", StringComparison.Ordinal) ? path["/dev/fd/".Length..]
            : path.StartsWith("/proc/self/fd/", StringComparison.Ordinal) ? path["/proc/self/fd/".Length..] : null;
        return int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int descriptor) ? descriptor : null;
    }
}
