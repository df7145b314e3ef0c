using System.Net.Sockets;
using Docker.DotNet.Models;
using Skep.Linux;

namespace Skep.Agent.Executors.Docker.Images;

/// <summary>
/// Finds where an engine with the containerd image store keeps its images and the containers' writable layers. That is containerd's root,
/// whatever the engine's data root is. No API tells it, but containerd has its database there open.
/// </summary>
internal static class ContainerdRoot
{
    private const string Database = "/io.containerd.metadata.v1.bolt/meta.db";
    private const string Snapshotter = "io.containerd.snapshotter.v1";

    // Engines before 27 do not name the socket.
    private const string UsualSocket = "/run/containerd/containerd.sock";

    /// <summary>Null for an engine with another image store, or if this process cannot see containerd.</summary>
    public static async Task<string?> FindAsync(SystemInfoResponse engine, CancellationToken ct)
    {
        if (engine.DriverStatus?.Any(static status => status is ["driver-type", Snapshotter]) != true)
        {
            return null;
        }

        try
        {
            using Socket socket = await UnixSocket.ConnectAsync(engine.Containerd?.Address ?? UsualSocket, ct);
            string? database = Directory.EnumerateFileSystemEntries($"/proc/{UnixSocket.PeerOf(socket)?.ProcessId}/fd")
                .Select(static descriptor => new FileInfo(descriptor).LinkTarget)
                .FirstOrDefault(static file => file?.EndsWith(Database, StringComparison.Ordinal) == true);
            return database?[..^Database.Length];
        }
        catch (Exception e) when (e is SocketException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The node runs without root, or in a container.
            return null;
        }
    }
}
