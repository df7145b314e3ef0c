using System.Text;

namespace Skep.Supervisor.Protocol;

/// <summary>
/// Derives a name for a node from its state directory, for its cgroups and its directory on the tmpfs. So several nodes can run on one
/// machine.
/// </summary>
internal static class NodeName
{
    /// <summary>Possible locations of a tmpfs; the first is preferred.</summary>
    public static readonly string[] Tmpfs = ["/run", "/dev/shm"];

    /// <summary>The name of a node's directories and cgroups.</summary>
    public static string Of(string stateDir) => $"skep-{HashOf(stateDir):x16}";

    /// <summary>FNV-1a, 64 bit.</summary>
    public static ulong HashOf(string text)
    {
        ulong hash = 14695981039346656037UL;
        foreach (byte b in Encoding.UTF8.GetBytes(text))
        {
            hash = (hash ^ b) * 1099511628211UL;
        }
        return hash;
    }
}
