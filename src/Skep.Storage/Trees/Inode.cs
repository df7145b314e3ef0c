using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;
using static Skep.Storage.Trees.FileCalls;

namespace Skep.Storage.Trees;

/// <summary>
/// A handle to a file of any type. It is reached one name at a time, without following links, so neither a running task nor a forged backup
/// can lead it out of its tree.
/// </summary>
internal sealed class Inode : IDisposable
{
    /// <summary>Each level of a tree takes a descriptor and a stack frame.</summary>
    public const int MaxDepth = 512;

    private const int MaxNameBytes = 255, MaxShownChars = 200;
    private const int EntryLengthOffset = 16, EntryNameOffset = 19;

    private readonly int _depth;

    private Inode(int descriptor, byte[] path, int depth)
    {
        (Descriptor, Path, _depth) = (descriptor, path, depth);
        if (FileCalls.Status(descriptor, [0], EmptyPath, InodeStatus.BasicFields | InodeStatus.BirthTime, out InodeStatus status) < 0)
        {
            IOException failure = Failure("examine");
            Dispose();
            throw failure;
        }
        Status = status;
    }

    public int Descriptor { get; }

    /// <summary>The path from the root of its tree, such as <c>/a/b</c>.</summary>
    public byte[] Path { get; }

    /// <summary>As of when it was opened.</summary>
    public InodeStatus Status { get; }

    /// <summary>A path to this very inode, for the calls that do not take its descriptor.</summary>
    public byte[] Alias => field ??= Encoding.ASCII.GetBytes($"/proc/self/fd/{Descriptor}\0");

    public static Inode OpenRoot(string directory) =>
        OpenAt(CurrentDirectory, Encoding.UTF8.GetBytes(directory + "/.\0"), PathOnly) is >= 0 and var descriptor
            ? new(descriptor, [], 0)
            : throw new IOException($"cannot open {directory}: {Marshal.GetLastPInvokeErrorMessage()}", LastError);

    /// <summary>Checks that a name stays in its directory, and terminates it for a system call.</summary>
    public static byte[] Checked(ReadOnlySpan<byte> name) =>
        name.Length is 0 or > MaxNameBytes || name.ContainsAny("/\0"u8) || name.SequenceEqual("."u8) || name.SequenceEqual(".."u8)
            ? throw new InvalidDataException($"the entry \"{Show(name)}\" is not a file name, and could point outside the volume")
            : Terminated(name);

    /// <summary>An entry of this directory; null if it does not exist.</summary>
    public Inode? Find(ReadOnlySpan<byte> name) =>
        _depth >= MaxDepth ? throw new IOException($"{Show(Path)} is nested in more than {MaxDepth} directories")
        : OpenAt(Descriptor, Checked(name), PathOnly) is >= 0 and var found ? new(found, [.. Path, (byte)'/', .. name], _depth + 1)
        : LastError == Libc.ENOENT ? null
        : throw Failure($"open {Show(name)} in");

    public SafeFileHandle Open(int flags) => new((nint)Check(OpenAt(CurrentDirectory, Alias, flags), "open"), ownsHandle: true);

    /// <summary>The names in this directory.</summary>
    public HashSet<ByteString> List()
    {
        using SafeFileHandle directory = Open(ReadOnly);
        using IMemoryOwner<byte> rented = MemoryPool<byte>.Shared.Rent(32 * 1024);
        Span<byte> buffer = rented.Memory.Span;
        HashSet<ByteString> names = [];
        nint filled;
        while ((filled = ReadDirectory(directory, buffer, buffer.Length)) > 0)
        {
            for (int at = 0; at < filled; at += MemoryMarshal.Read<ushort>(buffer[(at + EntryLengthOffset)..]))
            {
                Span<byte> name = buffer[(at + EntryNameOffset)..];
                if (!name.StartsWith(".\0"u8) && !name.StartsWith("..\0"u8))
                {
                    names.Add(ByteString.CopyFrom(name[..name.IndexOf((byte)0)]));
                }
            }
        }

        // A directory that was deleted meanwhile is empty.
        return filled == 0 || LastError == Libc.ENOENT ? names : throw Failure("list");
    }

    /// <summary>Deletes an entry of this directory with all below it, if it exists.</summary>
    public void Delete(ReadOnlySpan<byte> name)
    {
        if (Unlink(Descriptor, Checked(name), 0) == 0 || LastError == Libc.ENOENT)
        {
            return;
        }
        using Inode? directory = LastError == EISDIR ? Find(name) : throw Failure($"delete {Show(name)} in");
        directory?.Clear();
        Check(Unlink(Descriptor, Checked(name), RemoveDirectory), "delete a directory in");
    }

    /// <summary>Deletes all entries of this directory.</summary>
    public void Clear()
    {
        foreach (ByteString name in List())
        {
            Delete(name.Span);
        }
    }

    /// <summary>Returns the result of a system call on this inode, or throws its error.</summary>
    public long Check(long result, string action) => result >= 0 ? result : throw Failure(action);

    public IOException Failure(string action) =>
        new($"cannot {action} {(Path.Length == 0 ? "/" : Show(Path))}: {Marshal.GetLastPInvokeErrorMessage()}", LastError);

    public void Dispose() => _ = Libc.Close(Descriptor);

    private static string Show(ReadOnlySpan<byte> name) =>
        string.Concat(Encoding.UTF8.GetString(name).Take(MaxShownChars).Select(static c => char.IsControl(c) ? '?' : c));
}
