namespace Skep.Linux;

/// <summary>A directory of mode 0700 with files of mode 0600.</summary>
public sealed class PosixDisk : IDisk
{
    private const UnixFileMode DirectoryMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const UnixFileMode FileMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public PosixDisk(string directory)
    {
        Directory = Path.GetFullPath(directory);
        System.IO.Directory.CreateDirectory(Directory, DirectoryMode);
        File.SetUnixFileMode(Directory, DirectoryMode);
    }

    public string Directory { get; }

    public IReadOnlyList<string> List() =>
        [.. System.IO.Directory.EnumerateFiles(Directory).Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal)];

    public IDiskFile Create(string name, long sizeBytes, Action? rest = null)
    {
        string path = Path.Combine(Directory, name);
        PosixFile file = OpenFile(path, System.IO.FileMode.Create);
        try
        {
            if (sizeBytes > 0)
            {
                file.Fill(sizeBytes, rest);
            }

            return file;
        }
        catch
        {
            file.Dispose();
            File.Delete(path);
            throw;
        }
    }

    public IDiskFile Open(string name) => OpenFile(Path.Combine(Directory, name), System.IO.FileMode.Open);

    public void Rename(string from, string to)
    {
        if (Libc.Rename(Path.Combine(Directory, from), Path.Combine(Directory, to)) != 0)
        {
            throw Libc.Error("rename", Path.Combine(Directory, from));
        }
    }

    public void Delete(string name)
    {
        if (Libc.Unlink(Path.Combine(Directory, name)) != 0)
        {
            throw Libc.Error("unlink", Path.Combine(Directory, name));
        }
    }

    public void SyncDirectory() => WholeFile.SyncDirectory(Directory);

    private static PosixFile OpenFile(string path, System.IO.FileMode mode)
    {
        var options = new FileStreamOptions
        {
            Mode = mode,
            Access = FileAccess.ReadWrite,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        if (mode != System.IO.FileMode.Open)
        {
            options.UnixCreateMode = FileMode;
        }

        try
        {
            return new PosixFile(new FileStream(path, options), path);
        }
        catch (IOException e) when ((e.HResult & 0xFFFF) is Libc.ENOSPC or Libc.EDQUOT)
        {
            throw new DiskException("open", path, e.HResult & 0xFFFF, e.Message);
        }
    }
}
