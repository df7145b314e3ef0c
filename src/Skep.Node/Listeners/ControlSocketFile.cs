using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Skep.Linux;

namespace Skep.Node.Listeners;

/// <summary>The control socket's file. Access to it controls the cluster, so its directory and mode protect it.</summary>
internal static partial class ControlSocketFile
{
    /// <summary>
    /// Prepares the path: creates a missing directory with mode 0700, rejects a link or another user's file, and removes a stale socket.
    /// </summary>
    /// <param name="path">Where it is to be.</param>
    /// <param name="flag">The user specified this path.</param>
    /// <exception cref="NodeStartException">The place is not safe or is taken.</exception>
    public static void Prepare(string path, string flag = "--listen-control-api")
    {
        int length = System.Text.Encoding.UTF8.GetByteCount(path);
        if (length > UnixSocket.MaxPathBytes)
        {
            throw new NodeStartException(
                $"{flag} {path}: the path is {length} bytes long, and the limit for a unix socket is "
                + $"{UnixSocket.MaxPathBytes}; choose a shorter one");
        }
        string directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
        if (!Directory.Exists(directory))
        {
            Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
        CheckOwner(directory, "the control socket's directory", flag);

        // It may be a symbolic link such as /var/run, whose own mode is meaningless. A trailing slash resolves it.
        string linked = Path.TrimEndingDirectorySeparator(directory) + Path.DirectorySeparatorChar;
        CheckOwner(linked, "the control socket's directory", flag);
        if ((StatusOf(linked, flag).Mode & (OthersMayWrite | UnixFileMode.StickyBit)) is > 0 and < UnixFileMode.StickyBit)
        {
            throw new NodeStartException(
                $"{flag} {path}: other users can write to {directory} and could replace the socket; remove that permission (chmod go-w) "
                + "or choose a directory of your own");
        }
        var file = new FileInfo(path);
        if (file.LinkTarget is not null)
        {
            throw new NodeStartException($"{flag} {path}: it is a symbolic link; specify the socket itself");
        }
        if (!file.Exists && !Directory.Exists(path))
        {
            return;
        }
        CheckOwner(path, "the control socket", flag);
        if (StatusOf(path, flag).Type != FileType.Socket)
        {
            throw new NodeStartException($"{flag} {path}: the path exists and is not a socket; move it or choose another path");
        }
        if (SomebodyListens(path))
        {
            throw new NodeStartException($"{flag} {path}: another process is listening on it; stop it or choose another path");
        }
        File.Delete(path);
    }

    /// <summary>
    /// Binds a socket for Kestrel, and restricts a Unix socket to its owner before it listens. A umask would also apply to the files that
    /// other threads create meanwhile.
    /// </summary>
    public static Socket BindOwnerOnly(EndPoint address)
    {
        Socket socket = SocketTransportOptions.CreateDefaultBoundListenSocket(address);
        try
        {
            if (address is UnixDomainSocketEndPoint)
            {
                Restrict(address.ToString()!);
            }
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Makes the socket its owner's alone, or its owner's and a group's.</summary>
    /// <exception cref="NodeStartException">There is no such group, or this user may not give it the socket.</exception>
    public static void Restrict(string path, string? group = null)
    {
        const UnixFileMode owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        if (group is null)
        {
            File.SetUnixFileMode(path, owner);
            return;
        }

        if (Libc.ChangeOwner(path, uint.MaxValue, SystemGroup.Find(group)) != 0)
        {
            throw new NodeStartException(
                $"--control-api-group {group}: cannot change the group of {path}: {Marshal.GetLastPInvokeErrorMessage()}; run swarmd "
                + "as root, or as a member of the group");
        }

        File.SetUnixFileMode(path, owner | UnixFileMode.GroupRead | UnixFileMode.GroupWrite);
    }

    private static bool SomebodyListens(string path)
    {
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static void CheckOwner(string path, string what, string flag)
    {
        uint me = GetEffectiveUser();
        uint owner = StatusOf(path, flag).User;
        if (owner != me && owner != 0)
        {
            throw new NodeStartException(
                $"{flag}: {what} {path} belongs to user {owner}, not to user {me} who runs swarmd; choose a path of your own");
        }
    }

    private static FileStatus StatusOf(string path, string flag) => FileStatus.Of(path, followsLinks: false)
        ?? throw new NodeStartException($"{flag}: cannot stat {path}: {Marshal.GetLastPInvokeErrorMessage()}");

    private const UnixFileMode OthersMayWrite = UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetEffectiveUser();
}
