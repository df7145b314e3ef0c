using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Skep.Linux;

/// <summary>Keeps a socket open in a process of its own, so that its peer sees no end of the stream if this process is killed.</summary>
public static partial class SocketHolder
{
    private const string Shell = "/bin/sh";

    // Once its parent is gone, it discards what arrives, or the peer would block in a write.
    private const string Script = """while [ -e "$1" ]; do kill -0 $PPID 2>/dev/null || cat >/dev/null 2>&1; sleep 1 </dev/null; done""";

    private const short NewSession = 0x80; // POSIX_SPAWN_SETSID
    private const int Interrupted = 4; // EINTR

    // More than any C library needs for its opaque structures.
    private const int OpaqueWords = 128;

    /// <summary>The holder exits within a second of the file's removal. <see cref="Socket.Shutdown"/> still ends the stream.</summary>
    /// <exception cref="IOException">The process cannot be started.</exception>
    public static void HoldWhileExists(Socket socket, string file)
    {
        // Process.Start cannot pass a descriptor to one child alone.
        Span<long> actions = stackalloc long[OpaqueWords];
        Span<long> attributes = stackalloc long[OpaqueWords];
        Check(InitAttributes(attributes));
        Check(SetFlags(attributes, NewSession));
        Check(InitActions(actions));
        try
        {
            Check(AddDuplicate(actions, (int)socket.Handle, 0));
            Check(AddClose(actions, 1));
            Check(AddClose(actions, 2));
            string?[] arguments = [Shell, "-c", Script, "skep-holder", file, null];
            Check(Spawn(out int pid, Shell, actions, attributes, arguments, ["PATH=/usr/bin:/bin", null]));
            new Thread(() => Reap(pid)) { IsBackground = true, Name = "socket holder" }.Start();
        }
        finally
        {
            _ = DestroyActions(actions);
        }
    }

    private static void Reap(int pid)
    {
        bool isInterrupted;
        do
        {
            isInterrupted = WaitPid(pid, out _, 0) < 0 && Marshal.GetLastPInvokeError() == Interrupted;
        }
        while (isInterrupted);
    }

    private static void Check(int error)
    {
        if (error != 0)
        {
            throw new IOException($"cannot start {Shell}: {Marshal.GetPInvokeErrorMessage(error)}");
        }
    }

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_init")]
    private static partial int InitAttributes(Span<long> attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setflags")]
    private static partial int SetFlags(Span<long> attributes, short flags);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_init")]
    private static partial int InitActions(Span<long> actions);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_adddup2")]
    private static partial int AddDuplicate(Span<long> actions, int descriptor, int target);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_addclose")]
    private static partial int AddClose(Span<long> actions, int descriptor);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_destroy")]
    private static partial int DestroyActions(Span<long> actions);

    [LibraryImport("libc", EntryPoint = "posix_spawn", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Spawn(
        out int pid, string path, Span<long> actions, Span<long> attributes, string?[] arguments, string?[] environment);

    [LibraryImport("libc", EntryPoint = "waitpid", SetLastError = true)]
    private static partial int WaitPid(int pid, out int status, int options);
}
