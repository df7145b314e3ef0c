using System.Text;
using Skep.Linux;

namespace Skep.Agent.Metering;

/// <summary>Reads /proc and /sys, where files come and go with processes: a missing or forbidden file is no error.</summary>
/// <param name="root">The directory that holds both; empty for this machine.</param>
internal sealed class KernelFiles(string root)
{
    private const int MaxBytes = 1024 * 1024;

    private byte[] _buffer = new byte[8192];

    /// <summary>The text of a file, or null.</summary>
    public unsafe string? Read(string path)
    {
        int file = Libc.Open(root + path, Libc.OpenReadOnlyCloseOnExec);
        if (file < 0)
        {
            return null;
        }

        int length = 0;
        int read;
        do
        {
            if (length == _buffer.Length)
            {
                Array.Resize(ref _buffer, 2 * length);
            }

            fixed (byte* free = &_buffer[length])
            {
                read = (int)Libc.Read(file, free, (nuint)(_buffer.Length - length));
            }

            length += read;
        }
        while (read > 0 && length < MaxBytes);
        _ = Libc.Close(file);
        return read == 0 ? Encoding.UTF8.GetString(_buffer, 0, length) : null;
    }

    public bool Exists(string path) => Path.Exists(root + path);

    /// <summary>The target of a link, or null.</summary>
    public string? Link(string path) => new FileInfo(root + path).LinkTarget;

    public string[] Directories(string path)
    {
        try
        {
            return [.. Directory.EnumerateDirectories(root + path).Select(directory => directory[root.Length..])];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
