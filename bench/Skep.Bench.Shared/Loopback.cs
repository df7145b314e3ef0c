using System.Net;
using System.Net.Sockets;

namespace Skep.Bench.Shared;

/// <summary>Loopback connections and process statistics.</summary>
public static class Loopback
{
    public static string Load => File.ReadAllText("/proc/loadavg").Split(' ')[0];

    public static int[] FreePorts(int count)
    {
        var listeners = Enumerable.Range(0, count).Select(static _ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        listeners.ForEach(static l => l.Start());
        int[] ports = [.. listeners.Select(static l => ((IPEndPoint)l.LocalEndpoint).Port)];
        listeners.ForEach(static l => l.Dispose());
        return ports;
    }

    /// <summary>A process's CPU time: fields 14 and 15 of stat in proc(5), in hundredths of a second.</summary>
    public static double CpuSeconds(int pid)
    {
        string stat = File.ReadAllText($"/proc/{pid}/stat");
        string[] fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        return (double.Parse(fields[11]) + double.Parse(fields[12])) / 100;
    }

    /// <summary>Bytes that a process has written to disk, from io in proc(5).</summary>
    public static long WrittenBytes(int pid) =>
        long.Parse(
            File.ReadLines($"/proc/{pid}/io").First(static l => l.StartsWith("write_bytes:", StringComparison.Ordinal)).Split(' ')[1]);

    /// <summary>A process's resident memory, in MiB.</summary>
    public static double ResidentMiB(int pid) =>
        double.Parse(
            File.ReadLines($"/proc/{pid}/status").First(static l => l.StartsWith("VmRSS:", StringComparison.Ordinal)).Split(
                ' ', StringSplitOptions.RemoveEmptyEntries)[1]) / 1024;

    /// <summary>
    /// A connection for blocking I/O only. A client that waits on the thread pool would use as much of the shared CPU as a member.
    /// </summary>
    public static NetworkStream Connect(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            ReceiveTimeout = 10_000,
        };
        try
        {
            socket.Connect(IPAddress.Loopback, port);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public static async Task<Socket> ConnectAsync(int port, CancellationToken ct)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, port, ct);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
