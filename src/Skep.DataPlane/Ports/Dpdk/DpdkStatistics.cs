namespace Skep.DataPlane.Ports.Dpdk;

/// <summary>The counters of a device, for all its queues.</summary>
/// <param name="Received">Frames passed to ports.</param>
/// <param name="Sent">Frames sent.</param>
/// <param name="ReceivedBytes">The bytes of the received frames, as counted by the device.</param>
/// <param name="SentBytes">The bytes of the sent frames.</param>
/// <param name="Missed">Frames lost because the queues were full, since the ports were not polled often enough.</param>
/// <param name="ReceiveErrors">Corrupt frames that were received.</param>
/// <param name="SendErrors">Frames that could not be sent.</param>
/// <param name="NoBuffers">How often a frame could not be received because the pool was empty.</param>
public readonly record struct DpdkStatistics(
    long Received, long Sent, long ReceivedBytes, long SentBytes, long Missed, long ReceiveErrors, long SendErrors, long NoBuffers);
