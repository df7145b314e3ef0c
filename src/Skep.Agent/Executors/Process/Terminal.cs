using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Skep.V1;

namespace Skep.Agent.Executors.Process;

/// <summary>A pseudo terminal: a command has one end as its terminal, and this process reads and writes the other (pts(4)).</summary>
internal sealed partial class Terminal : IDisposable
{
    private const nuint SetLock = 0x40045431;
    private const nuint GetNumber = 0x80045430;
    private const nuint SetWindowSize = 0x5414;

    private readonly SafeFileHandle _handle;

    // A socket waits by epoll, on any descriptor. The read of a file would hold a thread, and could not be cancelled.
    private readonly Socket _socket;

    private Terminal(SafeFileHandle handle, string path) =>
        (_handle, Path, _socket) = (handle, path, new Socket(new SafeSocketHandle(handle.DangerousGetHandle(), ownsHandle: false)));

    /// <summary>The command's end.</summary>
    public string Path { get; }

    /// <exception cref="IOException">No terminal is available.</exception>
    public static Terminal Open(TerminalSize size)
    {
        SafeFileHandle handle = File.OpenHandle("/dev/ptmx", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        int unlocked = 0, number = 0;
        if (Control(handle, SetLock, ref unlocked) != 0 || Control(handle, GetNumber, ref number) != 0)
        {
            handle.Dispose();
            throw new IOException($"cannot allocate a terminal: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        var terminal = new Terminal(handle, string.Create(CultureInfo.InvariantCulture, $"/dev/pts/{number}"));
        terminal.Resize(size);
        return terminal;
    }

    public void Resize(TerminalSize size)
    {
        if (size is { Columns: > 0, Rows: > 0 })
        {
            // struct winsize: rows, columns, and two unused fields.
            ulong window = (ushort)size.Rows | ((ulong)(ushort)size.Columns << 16);
            _ = Control(_handle, SetWindowSize, ref window);
        }
    }

    /// <summary>Reads what the command has written; 0 at its end.</summary>
    public async ValueTask<int> ReadAsync(Memory<byte> piece, CancellationToken ct)
    {
        try
        {
            return await _socket.ReceiveAsync(piece, ct);
        }
        catch (SocketException)
        {
            // After its last user closes it, a terminal returns an error where a pipe would return end of file.
            return 0;
        }
    }

    public async Task WriteAsync(ReadOnlyMemory<byte> input, CancellationToken ct) => await _socket.SendAsync(input, ct);

    public void Dispose()
    {
        _socket.Dispose();
        _handle.Dispose();
    }

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, nuint request, ref int value);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, nuint request, ref ulong value);
}
