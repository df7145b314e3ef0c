namespace Skep.Linux;

/// <summary>
/// Writes files so that after a crash either the old or the new content is there: it writes a temporary file, syncs it, renames it, and
/// syncs the directory.
/// </summary>
public static class WholeFile
{
    /// <summary>Only the owner may read and write: for keys.</summary>
    public const UnixFileMode Secret = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Like <see cref="Secret"/>, and everyone may read: for certificates.</summary>
    public const UnixFileMode Public = Secret | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private const UnixFileMode OwnerOnlyDirectory = Secret | UnixFileMode.UserExecute;

    /// <summary>Creates the file at <paramref name="path"/>, or replaces it.</summary>
    /// <exception cref="IOException">The disk is full or has failed; an existing file is unchanged.</exception>
    public static void Write(string path, ReadOnlySpan<byte> content, UnixFileMode mode = Secret) =>
        Replace(path, content, static (file, bytes) => file.Write(bytes), mode);

    /// <summary>The same for content that is too large to be held in memory.</summary>
    /// <param name="write">Leaves the stream open.</param>
    public static void Write(string path, Action<Stream> write) => Replace(path, write, static (file, writeTo) => writeTo(file), Secret);

    private static void Replace<T>(string path, T content, Action<Stream, T> write, UnixFileMode mode)
        where T : allows ref struct
    {
        string directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
        string beside = Path.Combine(directory, "." + Path.GetFileName(path) + ".new");

        // The remains of an interrupted write are useless. If there is a symbolic link, it is removed and not followed.
        File.Delete(beside);
        try
        {
            var options = new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                Share = FileShare.None,
                BufferSize = 0,
                UnixCreateMode = Secret,
            };
            using (var file = new FileStream(beside, options))
            {
                write(file, content);
                File.SetUnixFileMode(file.SafeFileHandle, mode);
                file.Flush(flushToDisk: true);
            }

            File.Move(beside, path, overwrite: true);
        }
        catch
        {
            File.Delete(beside);
            throw;
        }

        SyncDirectory(directory);
    }

    /// <summary>Creates the directory with mode 0700 if it does not exist; an existing one keeps its mode.</summary>
    public static void MakeOwnerOnlyDirectory(string path) => Directory.CreateDirectory(path, OwnerOnlyDirectory);

    /// <summary>Makes renames and removals in the directory survive a power failure.</summary>
    /// <exception cref="DiskException">The directory could not be opened or synced.</exception>
    public static void SyncDirectory(string directory)
    {
        int fd = Libc.Open(directory, Libc.OpenReadOnlyCloseOnExec);
        if (fd < 0)
        {
            throw Libc.Error("open", directory);
        }

        try
        {
            if (Libc.Sync(fd) != 0)
            {
                throw Libc.Error("fsync", directory);
            }
        }
        finally
        {
            _ = Libc.Close(fd);
        }
    }
}
