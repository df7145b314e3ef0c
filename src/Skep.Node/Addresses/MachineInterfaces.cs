using System.Net.NetworkInformation;

namespace Skep.Node.Addresses;

/// <summary>Lists the machine's network interfaces, which containers add and remove all the time.</summary>
internal static class MachineInterfaces
{
    private const int MaxAttempts = 10;

    /// <exception cref="IOException">They kept changing.</exception>
    public static NetworkInterface[] List() => List(NetworkInterface.GetAllNetworkInterfaces);

    // .NET throws "An invalid IP address was specified" if interfaces change while it reads them
    // (dotnet/runtime#49515).
    internal static NetworkInterface[] List(Func<NetworkInterface[]> read)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return read();
            }
            catch (ArgumentException e)
            {
                if (attempt == MaxAttempts)
                {
                    throw new IOException($"cannot list the network interfaces: {e.Message}", e);
                }
            }
        }
    }
}
