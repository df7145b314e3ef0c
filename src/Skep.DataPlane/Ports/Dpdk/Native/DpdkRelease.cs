namespace Skep.DataPlane.Ports.Dpdk.Native;

/// <summary>A long-term release of DPDK whose structures are known.</summary>
/// <param name="Abi">The number of its binary interface, which is the suffix of its libraries.</param>
/// <param name="Versions">The release, and the later ones that are known to have its layout.</param>
internal sealed record DpdkRelease(int Abi, string[] Versions, EthOffsets Offsets)
{
    /// <summary>The newest comes first.</summary>
    public static IReadOnlyList<DpdkRelease> All { get; } =
    [
        new(26, ["25.11"], EthOffsets.Since2311),
        new(25, ["24.11"], EthOffsets.Since2311),
        new(24, ["23.11"], EthOffsets.Since2311),
        new(23, ["22.11", "23.03", "23.07"], EthOffsets.Of2211),
    ];

    /// <param name="version">As rte_version returns it, such as <c>DPDK 24.11.3</c>.</param>
    public bool Includes(string version) => Array.Exists(Versions, known => version.StartsWith($"DPDK {known}.", StringComparison.Ordinal));
}

/// <summary>
/// The offsets that differ between the releases: the first four in <c>struct rte_eth_fp_ops</c>, the others in
/// <c>struct rte_eth_dev_info</c>.
/// </summary>
internal sealed record EthOffsets(
    int ReceiveBurst, int ReceiveQueues, int SendBurst, int SendQueues, int MaxReceiveQueues, int MaxSendQueues)
{
    public static EthOffsets Of2211 { get; } =
        new(ReceiveBurst: 0, ReceiveQueues: 24, SendBurst: 64, SendQueues: 88, MaxReceiveQueues: 44, MaxSendQueues: 46);

    public static EthOffsets Since2311 { get; } =
        new(ReceiveBurst: 16, ReceiveQueues: 0, SendBurst: 80, SendQueues: 64, MaxReceiveQueues: 48, MaxSendQueues: 50);
}
