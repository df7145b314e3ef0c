using System.Text;
using Skep.Supervisor.Cgroups;
using Skep.Supervisor.Loop;
using Skep.Supervisor.Native;
using Skep.Supervisor.Protocol;
using Skep.Supervisor.Tasks;

namespace Skep.Supervisor.Server;

/// <summary>Listens on the unix socket, and accepts only clients that run as root or as the same user as the supervisor.</summary>
internal sealed unsafe class ControlServer : IEventSource
{
    /// <summary>The maximum number of connections: one for the agent, and one for each log that is read.</summary>
    private const int MaxConnections = 256;

    /// <summary>The maximum length of a unix socket's path on Linux, in bytes.</summary>
    public const int MaxPathBytes = 107;

    private readonly EventLoop _loop;
    private readonly HashSet<Connection> _connections = [];
    private readonly int _fd;

    /// <param name="cgroups">Described in the response to a Hello.</param>
    /// <param name="path">The path of the socket; an existing file is replaced.</param>
    public ControlServer(EventLoop loop, TaskTable tasks, CgroupTree cgroups, string path)
    {
        (_loop, Tasks) = (loop, tasks);
        Welcome = new Welcome(
            Wire.Version, Environment.ProcessId, cgroups.CanLimit(Controller.Memory), cgroups.CanLimit(Controller.Cpu),
            cgroups.CanLimit(Controller.Pids), cgroups.Text);
        _fd = Listen(path);
        loop.Watch(_fd, Consts.EPollIn, this);
        tasks.Changed += Notify;
    }

    public TaskTable Tasks { get; }

    public Welcome Welcome { get; }

    /// <summary>The number of connections.</summary>
    public int Count => _connections.Count;

    public void OnReady(uint events)
    {
        int fd;
        // struct ucred: pid, uid, gid
        uint* credentials = stackalloc uint[3];
        while ((fd = Libc.Accept(_fd, null, null, Consts.SocketNonBlock | Consts.SocketCloseOnExec)) >= 0)
        {
            uint length = 12;
            bool known = Libc.GetSockOpt(fd, Consts.SolSocket, Consts.SoPeerCred, credentials, &length) == 0
                && (credentials[1] == 0 || credentials[1] == Libc.GetEUid());
            if (!known || _connections.Count >= MaxConnections)
            {
                SupervisorLog.Write(known
                    ? $"connection refused: the limit of {MaxConnections} is reached"
                    : $"connection refused: it comes from user {credentials[1]}");
                _ = Libc.Close(fd);
                continue;
            }
            _connections.Add(new Connection(_loop, fd, this));
        }
    }

    public void Closed(Connection connection) => _connections.Remove(connection);

    private void Notify(TaskReport report)
    {
        foreach (Connection connection in (Connection[])[.. _connections])
        {
            connection.Notify(report);
        }
    }

    private static int Listen(string path)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(path);
        if (bytes.Length > MaxPathBytes)
        {
            throw new IOException(
                $"{path}: the path of a unix socket can have at most {MaxPathBytes} bytes, but this one has {bytes.Length}: use a state "
                + "directory with a shorter path");
        }
        _ = Libc.Unlink(path);
        int fd = Libc.Socket(Consts.UnixDomain, Consts.SocketStream | Consts.SocketNonBlock | Consts.SocketCloseOnExec, 0);
        // struct sockaddr_un: family (u16), path
        byte* address = stackalloc byte[MaxPathBytes + 3];
        new Span<byte>(address, MaxPathBytes + 3).Clear();
        *(ushort*)address = Consts.UnixDomain;
        bytes.CopyTo(new Span<byte>(address + 2, MaxPathBytes));
        // Sets the mode when the socket is created, so that no other user can connect before it is set.
        uint mask = Libc.UMask(0x7F);
        bool bound = fd >= 0 && Libc.Bind(fd, address, (uint)bytes.Length + 3) == 0;
        int error = Libc.LastError;
        Libc.UMask(mask);
        if (!bound || Libc.ChMod(path, 0x180) != 0 || Libc.Listen(fd, 64) != 0)
        {
            throw new IOException($"{path}: cannot listen: {Libc.Describe(bound ? Libc.LastError : error)}");
        }
        return fd;
    }
}
