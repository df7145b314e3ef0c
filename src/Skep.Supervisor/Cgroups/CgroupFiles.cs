using System.Text;
using Skep.Supervisor.Native;

namespace Skep.Supervisor.Cgroups;

/// <summary>Reads and writes short files in the cgroup file system.</summary>
internal static unsafe class CgroupFiles
{
    public static bool Make(string directory, out string error)
    {
        error = "";
        if (Libc.MkDir(directory, 0x1ED) == 0 || Libc.LastError == Consts.ErrExists)
        {
            return true;
        }
        error = Libc.Describe(Libc.LastError);
        return false;
    }

    /// <summary>Writes a value; returns 0 or an errno.</summary>
    public static int Write(string path, string value)
    {
        int fd = Libc.Open(path, Consts.OpenWriteOnly | Consts.OpenCloseOnExec);
        if (fd < 0)
        {
            return Libc.LastError;
        }
        byte[] bytes = Encoding.ASCII.GetBytes(value);
        fixed (byte* at = bytes)
        {
            int error = Libc.Write(fd, at, bytes.Length) == bytes.Length ? 0 : Libc.LastError;
            _ = Libc.Close(fd);
            return error;
        }
    }

    /// <summary>
    /// Returns the whole text of a file; empty if it cannot be read to its end. A partial text would be dangerous: the first digits of a
    /// process id are the id of another process.
    /// </summary>
    public static string Read(string path)
    {
        int fd = Libc.Open(path, Consts.OpenReadOnly | Consts.OpenCloseOnExec);
        if (fd < 0)
        {
            return "";
        }
        byte[] bytes = new byte[4096];
        int length = 0;
        nint count;
        do
        {
            if (length == bytes.Length)
            {
                Array.Resize(ref bytes, bytes.Length * 2);
            }
            fixed (byte* at = bytes)
            {
                count = Libc.Read(fd, at + length, bytes.Length - length);
            }
            length += (int)Math.Max(0, count);
        }
        while (count > 0 || (count < 0 && Libc.LastError == Consts.ErrInterrupted));
        _ = Libc.Close(fd);
        return count == 0 ? Encoding.UTF8.GetString(bytes, 0, length) : "";
    }

    /// <summary>Enables a version 2 controller for the cgroups below a directory.</summary>
    public static bool Enable(string directory, string controller)
    {
        static bool Has(string list, string word) =>
            Array.IndexOf(list.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries), word) >= 0;

        return Has(Read(directory + "/cgroup.controllers"), controller)
            && (Has(Read(directory + "/cgroup.subtree_control"), controller)
                || Write(directory + "/cgroup.subtree_control", "+" + controller) == 0);
    }

    /// <summary>Returns the number after a word at the beginning of a line; 0 if there is none.</summary>
    public static long Field(string text, string word)
    {
        foreach (string line in text.Split('\n'))
        {
            if (line.StartsWith(word + " ", StringComparison.Ordinal)
                && long.TryParse(line.AsSpan(word.Length + 1), out long value))
            {
                return value;
            }
        }
        return 0;
    }
}
