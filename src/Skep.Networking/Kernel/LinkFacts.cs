namespace Skep.Networking.Kernel;

/// <summary>What the kernel reports of a link. .NET reports an MTU of 0 for one without a hardware address, such as a VPN's.</summary>
public sealed record LinkFacts(int Mtu, bool HasHardwareAddress)
{
    /// <summary>By the links' names.</summary>
    /// <exception cref="IOException">The request failed.</exception>
    public static Dictionary<string, LinkFacts> Read() =>
        Links.List().Values.ToDictionary(static l => l.Name, static l => new LinkFacts(l.Mtu, l.Mac.GetAddressBytes().Length > 0));
}
