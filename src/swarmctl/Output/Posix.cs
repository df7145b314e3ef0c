using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;

namespace Swarmctl.Output;

/// <summary>System calls on files that .NET does not offer.</summary>
internal static partial class Posix
{
    /// <summary>Keeps the owner or group as it is.</summary>
    public const uint Same = uint.MaxValue;

    private const int MaxPathLength = 4096;
    private const int BrokenPipe = 32;
    private const short Readable = 1;
    private const short Writable = 4;
    private const short Failed = 8;

    /// <summary>The path of a directory without symbolic links.</summary>
    /// <exception cref="IOException">The directory does not exist.</exception>
    public static string RealPath(string directory)
    {
        Span<byte> real = stackalloc byte[MaxPathLength];
        return RealPath(directory, ref MemoryMarshal.GetReference(real)) != 0
            ? Encoding.UTF8.GetString(real[..real.IndexOf((byte)0)])
            : throw new IOException($"its directory {directory}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <returns>False if this user may not do it.</returns>
    public static bool ChangeOwner(SafeFileHandle file, uint user, uint group) => ChangeOwnerOf(file, user, group) == 0;

    /// <summary>
    /// Waits until no other process has the directory locked, and locks it until the result is disposed; null if the file system does not
    /// support locks.
    /// </summary>
    public static SafeFileHandle? LockDirectory(string directory)
    {
        var handle = new SafeFileHandle(Libc.Open(directory, Libc.OpenReadOnlyCloseOnExec), ownsHandle: true);
        while (!handle.IsInvalid)
        {
            if (Libc.Lock(handle, Libc.LockExclusive) == 0)
            {
                return handle;
            }
            if (Marshal.GetLastPInvokeError() != Libc.EINTR)
            {
                break;
            }
        }
        handle.Dispose();
        return null;
    }

    /// <summary>Whether a write failed because the reader has gone, as in <c>| head</c>.</summary>
    public static bool IsBrokenPipe(Exception e) => e is IOException { HResult: BrokenPipe };

    public static unsafe void Write(int descriptor, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            nint written;
            fixed (byte* start = bytes)
            {
                written = Libc.Write(descriptor, start, (nuint)bytes.Length);
            }
            if (written >= 0)
            {
                bytes = bytes[(int)written..];
                continue;
            }
            int error = Marshal.GetLastPInvokeError();
            if (error == Libc.EAGAIN)
            {
                // Another process has set the shared terminal or pipe to non-blocking.
                Poll([new PollFd { Descriptor = descriptor, Events = Writable }]);
            }
            else if (error != Libc.EINTR)
            {
                throw new IOException(Marshal.GetPInvokeErrorMessage(error), error);
            }
        }
    }

    /// <summary>Waits until the input has data, or has ended.</summary>
    /// <exception cref="IOException">The reader of the output has gone meanwhile.</exception>
    public static void WaitForInput(int input, int output)
    {
        Span<PollFd> both = [new PollFd { Descriptor = input, Events = Readable }, new PollFd { Descriptor = output }];
        Poll(both);
        if ((both[1].Result & Failed) != 0)
        {
            throw new IOException(Marshal.GetPInvokeErrorMessage(BrokenPipe), BrokenPipe);
        }
    }

    private static unsafe void Poll(Span<PollFd> polled)
    {
        fixed (PollFd* first = polled)
        {
            while (Libc.Poll(first, (nuint)polled.Length, -1) < 0 && Marshal.GetLastPInvokeError() == Libc.EINTR)
            {
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "realpath", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint RealPath(string path, ref byte real);

    [LibraryImport("libc", EntryPoint = "fchown", SetLastError = true)]
    private static partial int ChangeOwnerOf(SafeFileHandle file, uint user, uint group);
}
