namespace Skep.Linux;

/// <summary>A system call on a file or directory failed.</summary>
public sealed class DiskException : IOException
{
    public DiskException(string call, string path, int errno, string meaning)
        : base($"{call} {path}: {meaning} (errno {errno})") => Errno = errno;

    /// <summary>The Linux errno.</summary>
    public int Errno { get; }

    /// <summary>The disk is full, or a quota or file size limit is reached.</summary>
    public bool IsFull => Errno is Libc.ENOSPC or Libc.EDQUOT or Libc.EFBIG;
}
