using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static Skep.Linux.SocketMessages;

namespace Skep.Linux;

/// <summary>File descriptors that several processes share.</summary>
public static unsafe partial class Descriptors
{
    /// <summary>The most descriptors in one message.</summary>
    public const int MaxPerMessage = 8;

    private const int SocketLevel = 1, PassFiles = 1;
    private const int NoSignal = 0x4000, CloseOnExec = 0x4000_0000;

    /// <summary>Returns another descriptor for the same open file or socket.</summary>
    /// <exception cref="IOException">The process has too many open files.</exception>
    public static SafeFileHandle Duplicate(SafeHandle file)
    {
        const int DuplicateCloseOnExec = 1030;
        int copy = FileControl(file, DuplicateCloseOnExec, 0);
        return copy >= 0 ? new SafeFileHandle(copy, ownsHandle: true) : throw Libc.Failed("duplicate a file descriptor");
    }

    /// <summary>
    /// Moves a descriptor into a socket. Dispose it only when no operation is pending: .NET would otherwise shut it down, or make its
    /// connections end with a reset, in all processes that share it.
    /// </summary>
    public static Socket ToSocket(SafeFileHandle file)
    {
        var handle = new SafeSocketHandle(file.DangerousGetHandle(), ownsHandle: true);
        file.SetHandleAsInvalid();

        // The other process may have made it non-blocking. .NET then emulates blocking calls, which streams require.
        return new Socket(handle) { Blocking = true };
    }

    /// <summary>Opens a path without any access to its content, so that <see cref="IsUnlinked"/> can watch it.</summary>
    /// <exception cref="IOException">It does not exist.</exception>
    public static SafeFileHandle OpenPath(string path)
    {
        const int PathOnlyCloseOnExec = 0x20_0000 | 0x8_0000;
        return Open(path, PathOnlyCloseOnExec, 0);
    }

    /// <summary>Opens or creates a file to which several processes can append. Writes to a pipe fail instead of waiting.</summary>
    /// <exception cref="IOException">That failed.</exception>
    public static SafeFileHandle OpenForAppending(string path, UnixFileMode mode)
    {
        const int WriteOnly = 1, Create = 0x40, Append = 0x400, NonBlocking = 0x800, OpenCloseOnExec = 0x8_0000;
        return Open(path, WriteOnly | Create | Append | NonBlocking | OpenCloseOnExec, (int)mode);
    }

    /// <summary>Whether an open file has been deleted or replaced.</summary>
    public static bool IsUnlinked(SafeFileHandle file)
    {
        const int EmptyPath = 0x1000, LinkCountMask = 4, LinkCountAt = 16;
        Span<byte> status = stackalloc byte[256];
        return Libc.StatX((int)file.DangerousGetHandle(), "", EmptyPath, LinkCountMask, ref status[0]) == 0
            && BitConverter.ToUInt32(status[LinkCountAt..]) == 0;
    }

    /// <summary>Sends a few bytes with descriptors on a Unix socket. Returns false if its buffer is full.</summary>
    /// <exception cref="IOException">The connection has failed.</exception>
    public static bool TrySend(Socket socket, ReadOnlySpan<byte> bytes, IReadOnlyList<SafeFileHandle> files)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(files.Count, MaxPerMessage);
        var control =
            new Control { Length = (nuint)(Control.HeaderBytes + (sizeof(int) * files.Count)), Level = SocketLevel, Type = PassFiles };
        for (int i = 0; i < files.Count; i++)
        {
            ObjectDisposedException.ThrowIf(files[i].IsClosed, files[i]);
            control.Data[i] = (int)files[i].DangerousGetHandle();
        }
        fixed (byte* start = bytes)
        {
            var vector = new Vector(start, (nuint)bytes.Length);
            var message = new Message { Vectors = &vector, VectorCount = 1, Control = &control };
            message.ControlLength = files.Count == 0 ? 0 : control.Length;
            return Result(SendMessage(socket.SafeHandle, &message, DoNotWait | NoSignal), "send to a Unix socket") is not null;
        }
    }

    /// <summary>
    /// Receives bytes and the descriptors that were sent with them. Returns null if there are none yet, and 0 at the end.
    /// </summary>
    /// <exception cref="IOException">The connection has failed.</exception>
    public static int? TryReceive(Socket socket, Span<byte> bytes, List<SafeFileHandle> files)
    {
        Control control = default;
        fixed (byte* start = bytes)
        {
            var vector = new Vector(start, (nuint)bytes.Length);
            var message = new Message { Vectors = &vector, VectorCount = 1, Control = &control, ControlLength = (nuint)sizeof(Control) };
            int? count = Result(ReceiveMessage(socket.SafeHandle, &message, DoNotWait | CloseOnExec), "receive from a Unix socket");
            if (count is not null && control is { Level: SocketLevel, Type: PassFiles })
            {
                for (int i = 0; i < ((int)control.Length - Control.HeaderBytes) / sizeof(int); i++)
                {
                    files.Add(new SafeFileHandle(control.Data[i], ownsHandle: true));
                }
            }
            return count;
        }
    }

    /// <summary>Receives a datagram, and returns its length. Unlike .NET's call, it returns null when the socket's timeout ends.</summary>
    /// <exception cref="IOException">The socket has failed.</exception>
    public static int? TryReceiveFrom(Socket socket, Span<byte> bytes, SocketAddress source)
    {
        fixed (byte* start = bytes, address = source.Buffer.Span)
        {
            var vector = new Vector(start, (nuint)bytes.Length);
            var message = new Message { Address = address, AddressLength = (uint)source.Size, Vectors = &vector, VectorCount = 1 };
            return Result(ReceiveMessage(socket.SafeHandle, &message, 0), "receive a datagram");
        }
    }

    private static SafeFileHandle Open(string path, int flags, int mode)
    {
        int file = Libc.Open(path, flags, mode);
        return file >= 0 ? new SafeFileHandle(file, ownsHandle: true) : throw Libc.Failed($"open {path}");
    }

    private static int? Result(nint count, string action)
    {
        if (count >= 0)
        {
            return (int)count;
        }
        return Marshal.GetLastPInvokeError() is Libc.EAGAIN or Libc.EINTR ? null : throw Libc.Failed(action);
    }

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int FileControl(SafeHandle file, int command, nint argument);
}
