namespace Skep.Linux;

/// <summary>Where a path really leads, since any folder on the way may be a link.</summary>
public static class RealPath
{
    /// <summary>The folder's path without links; as it was given where it cannot be opened.</summary>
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
