using System.Globalization;
using System.Net;
using System.Text;
using Skep.Linux;
using Skep.Networking;
using Skep.Networking.Model;

namespace Skep.Node.DataPaths;

/// <summary>
/// Records the data path that a node has had, so that the node resumes it after a restart, and no other node of the machine removes its
/// links and rules.
/// </summary>
internal static class DataPathOwnership
{
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static void Record(string stateDirectory, DataPathState state)
    {
        if (state.Path is { } path && Recorded(stateDirectory) != state)
        {
            WholeFile.MakeOwnerOnlyDirectory(Path.GetDirectoryName(PathIn(stateDirectory))!);
            WholeFile.Write(
                PathIn(stateDirectory),
                Encoding.UTF8.GetBytes($"1 {state.Endpoint} {path.Uplink} {path.UplinkMtu} {state.OtherAddresses}"));

            // A file of its own, because earlier releases reject a further field.
            if (path.IsVpn)
            {
                WholeFile.Write(VpnMarkIn(stateDirectory), []);
            }
            else
            {
                File.Delete(VpnMarkIn(stateDirectory));
            }
        }
    }

    /// <summary>The data path that the node had last; null if it had none.</summary>
    public static DataPathState? Recorded(string stateDirectory) =>
        File.Exists(PathIn(stateDirectory))
        && File.ReadAllText(PathIn(stateDirectory)).Split(' ') is ["1", var address, var uplink, var size, var others]
        && IPEndPoint.TryParse(address, out IPEndPoint? endpoint) && int.TryParse(size, CultureInfo.InvariantCulture, out int mtu)
            ? new(new DataPath(endpoint.Address, endpoint.Port, uplink, mtu) { IsVpn = File.Exists(VpnMarkIn(stateDirectory)) }, others)
            : null;

    /// <summary>Removes the links, rules and routes of the data path, if this node was the last to have it.</summary>
    /// <exception cref="IOException">The kernel refused.</exception>
    public static async Task GiveUpAsync(string stateDirectory, CancellationToken ct)
    {
        if (!File.Exists(PathIn(stateDirectory)))
        {
            return;
        }

        using var held = DataPathLock.TryTake(stateDirectory);
        if (held is not null)
        {
            await NodeNetwork.RemoveAllAsync(ct);
        }
        File.Delete(PathIn(stateDirectory));
    }

    private static string PathIn(string stateDirectory) => Path.Combine(stateDirectory, "worker", "data-path");

    private static string VpnMarkIn(string stateDirectory) => PathIn(stateDirectory) + "-is-vpn";
}
