namespace Skep.Linux;

/// <summary>Resolves symbolic links in a path.</summary>
public static class RealPath
{
    /// <summary>The directory's canonical path, or the given path if it cannot be opened.</summary>
    public static string Of(string directory)
    {
        int fd = Libc.Open(directory, Libc.OpenReadOnlyCloseOnExec);
        if (fd < 0)
        {
            return Path.GetFullPath(directory);
        }

        try
        {
            return new FileInfo($"/proc/self/fd/{fd}").LinkTarget ?? Path.GetFullPath(directory);
        }
        finally
        {
            _ = Libc.Close(fd);
        }
    }
}
