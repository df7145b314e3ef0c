using System.Net;
using Skep.TestEngine;

namespace Skep.Bench.Network;

/// <summary>
/// One TCP connection over an encrypted overlay, and one between the same two machines over a bare WireGuard link of the same kind, MTU
/// and priority. Encryption stays on afterwards.
/// </summary>
internal static class EncryptionBench
{
    private const string Link = "wg-bare";
    private const int Port = 51820;

    public static async Task RunAsync(Rig rig, Options options)
    {
        await rig.Skep.EncryptAsync();
        string[] keys = await Task.WhenAll(CreateLinkAsync(rig.Machines[0], 1), CreateLinkAsync(rig.Machines[1], 2));
        await rig.Machines[0].RunAsync(
            $"wg set {Link} peer {keys[1]} allowed-ips {AddressOf(2)} endpoint {rig.Machines[1].Address}:{Port}");
        await rig.Machines[1].RunAsync(
            $"wg set {Link} peer {keys[0]} allowed-ips {AddressOf(1)} endpoint {rig.Machines[0].Address}:{Port}");

        Contender skep = rig.Contenders[0];
        string service = await TcpBench.ServerAddressAsync(skep);
        string kind = Directory.Exists("/sys/module/wireguard") ? "the kernel's WireGuard" : "wireguard-go";
        async Task<double> MeasureAsync(ContainerNetwork client, ContainerNetwork server, string address) =>
            await TcpBench.BitsPerSecondAsync(client, server, address, options.Seconds) / 1e6;
        await Results.InTurnsAsync(
            $"TCP throughput with {kind}, Mbit/s (iperf3)",
            options.Rounds,
            [
                ("encrypted overlay", () => MeasureAsync(skep.Client, skep.Server, service)),
                ("bare WireGuard", () => MeasureAsync(NetworkOf(rig.Machines[0]), NetworkOf(rig.Machines[1]), AddressOf(2))),
            ]);
    }

    private static string AddressOf(int number) => $"198.51.100.{number}";

    private static ContainerNetwork NetworkOf(LanMachine machine) => new(machine.Engine.ProcessId, IPAddress.None);

    // Returns its public key.
    private static async Task<string> CreateLinkAsync(LanMachine machine, int number) => (await machine.RunAsync($"""
        ip link add {Link} type wireguard 2>/dev/null || setsid nice -n -10 wireguard-go {Link} >/dev/null 2>&1
        wg genkey | wg set {Link} listen-port {Port} private-key /dev/stdin
        ip address add {AddressOf(number)}/24 dev {Link}
        ip link set {Link} mtu 1420 up
        wg show {Link} public-key
        """)).Trim();
}
