using System.Net.Sockets;
using System.Text.Json;
using Skep.Linux;
using Skep.Networking.Model;
using Skep.Node.Addresses;

namespace Skep.Node.DataPaths;

/// <summary>Finds out what the machine offers of <see cref="DataPathNeeds"/>, without creating links or rules.</summary>
internal static class DataPathNeedsProbe
{
    private const int NetAdminBit = 12;
    private const int MaxInfoBytes = 1 << 20;

    private const string SampleRules = "table inet skep_probe { chain probe { type nat hook prerouting priority 0; "
        + "ct mark 1 fib daddr type local dnat ip to 192.0.2.1; }; }";

    private static readonly TimeSpan EngineTimeout = TimeSpan.FromSeconds(5);

    // Each directory exists while its module is loaded, or if it is built in.
    private static readonly (string Name, string Directory)[] Modules =
        [("vxlan", "/sys/module/vxlan"), ("br_netfilter", "/proc/sys/net/bridge")];

    /// <exception cref="NodeStartException">A command cannot be run.</exception>
    public static async Task<DataPathNeeds> ReadAsync(int port, string engineSocket, CancellationToken ct)
    {
        if (!IsPrivileged())
        {
            return new() { IsPrivileged = false };
        }

        if (Find("nft") is not { } nft)
        {
            return new() { Kernel = Environment.OSVersion.Version, Nft = null };
        }

        // Tunnels from before a restart keep the port.
        bool hasTunnels = MachineInterfaces.List().Any(static link =>
            link.Name == Reserved.TransitLink || link.Name.StartsWith(Reserved.TunnelPrefix, StringComparison.Ordinal));
        Task<int?> swarmPort = hasTunnels ? Task.FromResult<int?>(null) : EngineSwarmPortAsync(engineSocket, ct);
        List<string> missing = [];
        foreach ((string module, string proof) in Modules)
        {
            // A dry run: br_netfilter changes how every bridge filters, so it is loaded only when a network needs it.
            if (!Directory.Exists(proof) && (Find("modprobe") is not { } modprobe
                || (await SystemCommand.TryAsync(modprobe, ["-n", "-q", module], ct)).ExitCode != 0))
            {
                missing.Add(module);
            }
        }

        return new()
        {
            Kernel = Environment.OSVersion.Version,
            Nft = NftVersion((await SystemCommand.TryAsync(nft, ["--version"], ct)).Output),
            AcceptsRules = (await SystemCommand.TryAsync(nft, ["--check", SampleRules], ct)).ExitCode == 0,
            MissingModules = missing,
            EngineSwarmPort = await swarmPort,
            IsPortInUse = !hasTunnels && IsBound(port),
        };
    }

    /// <summary>Parses <c>nftables v1.0.6 (Lester Gooch #5)</c>.</summary>
    internal static Version? NftVersion(string output) =>
        output.Split(' ') is [_, ['v', .. string number], ..] && Version.TryParse(number, out Version? version) ? version : null;

    /// <summary>Reads the engine's <c>/info</c>. Only managers report the port, so a worker is assumed to have the default.</summary>
    internal static int? SwarmPort(JsonElement info)
    {
        static JsonElement Member(JsonElement parent, string name) =>
            parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out JsonElement member) ? member : default;

        JsonElement swarm = Member(info, "Swarm");
        return $"{Member(swarm, "LocalNodeState")}" is "" or "inactive" ? null
            : Member(Member(swarm, "Cluster"), "DataPathPort") is { ValueKind: JsonValueKind.Number } number
                && number.TryGetInt32(out int port) && port > 0 ? port
            : DataPath.DefaultPort;
    }

    /// <summary>Whether a UDP socket of this network namespace has the port.</summary>
    internal static bool IsBound(int port) => DataPathProbe.Table("udp").Concat(DataPathProbe.Table("udp6"))
        .Any(row => row[1].EndsWith($":{port:X4}", StringComparison.Ordinal));

    private static bool IsPrivileged()
    {
        string capabilities = File.ReadLines("/proc/self/status").First(static l => l.StartsWith("CapEff:", StringComparison.Ordinal));
        try
        {
            // Opened, and not written: /proc/sys is read-only in most containers.
            File.OpenHandle("/proc/sys/net/ipv4/ip_forward", FileMode.Open, FileAccess.Write, FileShare.ReadWrite).Dispose();
            return ((Convert.ToUInt64(capabilities["CapEff:".Length..].Trim(), 16) >> NetAdminBit) & 1) == 1;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static string? Find(string program) => $"{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin:/sbin"
        .Split(':', StringSplitOptions.RemoveEmptyEntries).Select(directory => Path.Combine(directory, program))
        .FirstOrDefault(File.Exists);

    internal static async Task<int?> EngineSwarmPortAsync(string socket, CancellationToken ct)
    {
        try
        {
            using var http = new HttpClient(new SocketsHttpHandler
            {
                UseProxy = false,
                ConnectCallback = async (_, token) => new NetworkStream(await UnixSocket.ConnectAsync(socket, token), ownsSocket: true),
            })
            { Timeout = EngineTimeout, MaxResponseContentBufferSize = MaxInfoBytes };

            // Podman has no swarm mode, and its /info runs the package manager, which takes too long on a busy machine.
            using HttpResponseMessage ping = await http.GetAsync(new Uri("http://engine/_ping"), ct);
            if (ping.Headers.Contains("Libpod-Api-Version"))
            {
                return null;
            }
            using var info = JsonDocument.Parse(await http.GetByteArrayAsync(new Uri("http://engine/info"), ct));
            return SwarmPort(info.RootElement);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new IOException("the engine does not respond, so it is unknown whether its own swarm mode uses the tunnel port");
        }
        catch (Exception e) when (e is HttpRequestException or JsonException or ArgumentException)
        {
            // A node without an engine still has a data path, for the published ports of processes and of other nodes.
            return null;
        }
    }
}
