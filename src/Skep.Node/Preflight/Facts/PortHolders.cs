using System.Globalization;
using System.Net;

namespace Skep.Node.Preflight.Facts;

/// <summary>Finds the process that listens on a TCP port, without binding it.</summary>
internal static class PortHolders
{
    private const string Listening = "0A";

    /// <param name="listen">The address and port that are wanted.</param>
    /// <param name="stateLock">A file that only this node's daemon has open.</param>
    public static PortHolder? Find(IPEndPoint listen, string stateLock)
    {
        foreach (string table in (ReadOnlySpan<string>)["/proc/net/tcp", "/proc/net/tcp6"])
        {
            foreach (string line in File.Exists(table) ? File.ReadLines(table).Skip(1) : [])
            {
                // sl local_address rem_address st queues timer retransmits uid timeout inode …
                string[] columns = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
                if (columns.Length > 9 && columns[3] == Listening && IsInTheWay(ParseEndpoint(columns[1]), listen))
                {
                    return HolderOf(columns[9], columns[7], stateLock);
                }
            }
        }
        return null;
    }

    /// <summary>Parses the kernel's notation: 127.0.0.1:4242 is 0100007F:1092, in 32-bit words of host byte order.</summary>
    internal static IPEndPoint ParseEndpoint(string text)
    {
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        byte[] address = Convert.FromHexString(text.AsSpan(0, colon));
        if (BitConverter.IsLittleEndian)
        {
            for (int i = 0; i < address.Length; i += sizeof(int))
            {
                address.AsSpan(i, sizeof(int)).Reverse();
            }
        }
        return new IPEndPoint(
            new IPAddress(address), int.Parse(text.AsSpan(colon + 1), NumberStyles.HexNumber, CultureInfo.InvariantCulture));
    }

    internal static bool IsInTheWay(IPEndPoint taken, IPEndPoint wanted) =>
        taken.Port == wanted.Port
        && (IsAny(taken.Address) || IsAny(wanted.Address) || taken.Address.MapToIPv6().Equals(wanted.Address.MapToIPv6()));

    private static bool IsAny(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static PortHolder HolderOf(string inode, string uid, string stateLock)
    {
        string socket = $"socket:[{inode}]";
        string[] ownFiles = [stateLock, Path.Combine(Path.GetDirectoryName(stateLock) ?? "", Traffic.TrafficSocket.FileName)];
        foreach (string process in Directory.EnumerateDirectories("/proc").Prepend($"/proc/{Environment.ProcessId}"))
        {
            if (int.TryParse(Path.GetFileName(process), NumberStyles.None, CultureInfo.InvariantCulture, out int pid)
                && FilesOf(process) is { } files && files.Contains(socket))
            {
                return new PortHolder(NameOf(process), pid, MachineUsers.NameOf(uid), files.Overlaps(ownFiles));
            }
        }
        return new PortHolder(null, null, MachineUsers.NameOf(uid), IsThisNode: false);
    }

    private static string NameOf(string process)
    {
        try
        {
            return File.ReadAllText($"{process}/comm").Trim();
        }
        catch (IOException)
        {
            return "a process that has just exited";
        }
    }

    // Null where the process has ended, or is another user's.
    private static HashSet<string>? FilesOf(string process)
    {
        try
        {
            IEnumerable<string> descriptors = Directory.EnumerateFileSystemEntries($"{process}/fd");
            return [.. descriptors.Select(static descriptor => new FileInfo(descriptor).LinkTarget).OfType<string>()];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
