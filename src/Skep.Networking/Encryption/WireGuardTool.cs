using System.Globalization;
using System.Net;
using Skep.Networking.Kernel;
using Skep.Networking.Model;

namespace Skep.Networking.Encryption;

/// <summary>The configuration and the sessions of the WireGuard link.</summary>
/// <param name="Peers">By their public keys.</param>
internal sealed record DeviceState(string PublicKey, int Port, IReadOnlyDictionary<string, DevicePeer> Peers);

/// <param name="LastHandshake">Null if there was none.</param>
/// <param name="Keepalive">In seconds, or <c>off</c>.</param>
internal sealed record DevicePeer(
    IPEndPoint? Endpoint, string AllowedAddresses, DateTimeOffset? LastHandshake, long SentBytes, string Keepalive);

/// <summary>
/// Reads and configures the link with wg(8), which works with both the kernel and wireguard-go. All methods throw <see
/// cref="IOException"/>.
/// </summary>
internal static class WireGuardTool
{
    private const int PeersPerCommand = 200;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static bool IsInstalled => Command.Find("wg") is not null;

    public static async Task<DeviceState> ReadAsync() => Parse(await RunAsync(["show", Reserved.WireGuardLink, "dump"]));

    /// <summary>The key passes through a pipe, because arguments are visible to all users.</summary>
    public static Task SetKeyAsync(KeyPair key) => RunAsync(["set", Reserved.WireGuardLink, "private-key", "/dev/stdin"], key.Private);

    public static Task SetPortAsync(int port) => RunAsync(["set", Reserved.WireGuardLink, "listen-port", $"{port}"]);

    /// <param name="changes">The arguments of <c>wg set</c> for each peer.</param>
    public static async Task SetPeersAsync(IEnumerable<string[]> changes)
    {
        foreach (string[][] some in changes.Chunk(PeersPerCommand))
        {
            await RunAsync(["set", Reserved.WireGuardLink, .. some.SelectMany(static arguments => arguments)]);
        }
    }

    internal static DeviceState Parse(string dump)
    {
        string[][] rows = [.. dump.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Split('\t'))];
        if (rows is not [[_, var publicKey, var port, ..], ..])
        {
            throw new IOException("wg show printed no interface");
        }
        Dictionary<string, DevicePeer> peers = [];
        foreach (string[] row in rows.Skip(1))
        {
            if (row is [var key, _, var endpoint, var allowed, var handshake, _, var sent, var keepalive, ..])
            {
                peers[key] = new(
                    IPEndPoint.TryParse(endpoint, out IPEndPoint? parsed) ? parsed : null,
                    allowed,
                    Number(handshake) is > 0 and var seconds ? DateTimeOffset.FromUnixTimeSeconds(seconds) : null,
                    Number(sent),
                    keepalive);
            }
        }
        return new(publicKey, (int)Number(port), peers);
    }

    private static long Number(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number : 0;

    private static Task<string> RunAsync(string[] arguments, string input = "") => Command.RunAsync("wg", arguments, input, Timeout);
}
