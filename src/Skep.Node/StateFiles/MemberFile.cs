using System.Globalization;
using Skep.Identity.Files;
using Skep.Linux;
using Skep.Store.Members;

namespace Skep.Node.StateFiles;

/// <summary>The file <c>raft-member</c>: this manager's id in the group, hexadecimal, written before the log is created.</summary>
internal static class MemberFile
{
    private const int MaxSizeBytes = 64;

    /// <summary>The directory of the Raft log.</summary>
    public static string LogDirectoryIn(StateDirectory state) => Path.Combine(state.Root, "raft");

    public static string PathIn(StateDirectory state) => Path.Combine(state.Root, "raft-member");

    /// <summary>The id; null where there is no file.</summary>
    /// <exception cref="NodeStartException">The file is corrupt, or belongs to another node.</exception>
    public static ulong? Read(StateDirectory state, string nodeId)
    {
        string path = PathIn(state);
        if (!File.Exists(path))
        {
            return null;
        }
        string text = new FileInfo(path).Length > MaxSizeBytes ? "" : File.ReadAllText(path).Trim();
        if (!ulong.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong id))
        {
            throw new NodeStartException(
                $"{path} is corrupt: expected a hexadecimal member ID; restore it from a backup, or empty the state "
                + "directory and join again");
        }
        return MemberIds.IsOf(id, nodeId)
            ? id
            : throw new NodeStartException(
                $"{path} does not belong to node {nodeId}: use this node's original state directory");
    }

    public static void Write(StateDirectory state, ulong id) =>
        WholeFile.Write(PathIn(state), System.Text.Encoding.ASCII.GetBytes(id.ToString("x16", CultureInfo.InvariantCulture) + "\n"));

    /// <summary>Removes the file and the log of a node that is no longer a manager.</summary>
    public static void Remove(StateDirectory state)
    {
        string logDirectory = LogDirectoryIn(state);
        if (Directory.Exists(logDirectory))
        {
            Directory.Delete(logDirectory, recursive: true);
        }
        File.Delete(PathIn(state));
        MemberAddressFile.Remove(state);
        WholeFile.SyncDirectory(state.Root);
    }
}
