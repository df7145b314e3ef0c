using System.Runtime.CompilerServices;
using Skep.DataPlane.Buffers;

namespace Skep.DataPlane.Ports.Dpdk.Native;

/// <summary>
/// One direction of <c>struct rte_eth_fp_ops</c> (rte_ethdev_core.h): a device's burst function and its queues. The C functions
/// rte_eth_rx_burst and rte_eth_tx_burst, which are inline, use it. Unlike these, it ignores callbacks of other programs (pdump).
/// </summary>
internal readonly unsafe struct EthBurst
{
    public const int OpsBytes = 128;

    // The places of the fields, because a driver may replace their values.
    private readonly void** _function;
    private readonly void*** _queues;

    private EthBurst(ushort port, int functionOffset, int queuesOffset)
    {
        byte* ops = (byte*)DpdkLibraries.Export("rte_eth_fp_ops") + port * OpsBytes;
        _function = (void**)(ops + functionOffset);
        _queues = (void***)(ops + queuesOffset);
    }

    public static EthBurst ForReceiving(ushort port) => new(port, DpdkLibraries.Offsets.ReceiveBurst, DpdkLibraries.Offsets.ReceiveQueues);

    public static EthBurst ForSending(ushort port) => new(port, DpdkLibraries.Offsets.SendBurst, DpdkLibraries.Offsets.SendQueues);

    /// <summary>Calls the driver.</summary>
    /// <returns>How many packets it has delivered or accepted, counted from the first.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public int Call(int queue, Packet* packets, int count) =>
        ((delegate* unmanaged<void*, Packet*, ushort, ushort>)*_function)((*_queues)[queue], packets, (ushort)count);

    /// <summary>
    /// The same for drivers whose bursts make no system calls, take no locks, and end within microseconds. The garbage collector must wait
    /// for this call.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int CallShort(int queue, Packet* packets, int count) =>
        ((delegate* unmanaged[SuppressGCTransition]<void*, Packet*, ushort, ushort>)*_function)((*_queues)[queue], packets, (ushort)count);
}
