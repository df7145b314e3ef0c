using System.Net.Sockets;
using Skep.Api;
using Skep.Linux;

namespace Skep.Agent.Executors.Docker;

/// <summary>Finds out whether the engine can see files that this node writes. It can if both are in the same mount namespace.</summary>
internal static class EngineMountNamespace
{
    /// <summary>The reason if it cannot; null if it can.</summary>
    public static async Task<string?> WhyNotSharedAsync(string socketPath, CancellationToken ct)
    {
        try
        {
            using Socket socket = await UnixSocket.ConnectAsync(socketPath, ct);
            if (UnixSocket.PeerOf(socket) is not { ProcessId: var pid })
            {
                return "the kernel does not report which process owns the engine's socket";
            }

            if (pid <= 0)
            {
                return "the engine is in a PID namespace that this node cannot see";
            }

            return Namespace($"/proc/{pid}/ns/mnt") == Namespace("/proc/self/ns/mnt")
                ? null
                : $"the engine (process {pid}) is in another mount namespace";
        }
        catch (SocketException e)
        {
            throw new TaskTemporaryException(TaskErrors.EngineUnresponsive(socketPath, e.Message), e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"the engine's mount namespace cannot be read: {e.Message}";
        }
    }

    private static string? Namespace(string path) => File.ResolveLinkTarget(path, returnFinalTarget: false)?.Name;
}
