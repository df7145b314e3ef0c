namespace Skep.DataPlane.Native;

/// <summary>
/// udev gives each new virtual device a MAC address of its choice. It overwrites one that was set while it was processing the device.
/// </summary>
internal static class Udev
{
    private const string Database = "/run/udev/data";
    private const string DeviceEventProtocol = "15", KernelEventGroup = "00000001";

    // If udev is later than this, it finds the address set, and keeps it.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Waits until udev has processed a new device, if it runs in the network namespace of the calling thread.</summary>
    public static void WaitFor(int deviceIndex)
    {
        if (Directory.Exists(Database) && IsListening(File.ReadLines("/proc/thread-self/net/netlink")))
        {
            _ = SpinWait.SpinUntil(() => File.Exists($"{Database}/n{deviceIndex}"), Timeout);
        }
    }

    private static bool IsListening(IEnumerable<string> netlinkSockets) => netlinkSockets.Any(static socket =>
        socket.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, DeviceEventProtocol, _, KernelEventGroup, ..]);
}
