using Docker.Swarmkit.V1;

namespace Skep.Specs;

/// <summary>The networks that connect containers across nodes.</summary>
public static class OverlayNetworks
{
    /// <summary>The name of their driver, which is the default.</summary>
    public const string Driver = "overlay";

    /// <summary>The driver option with the VXLAN IDs, one for each subnet.</summary>
    public const string VxlanOption = "com.docker.network.driver.overlay.vxlanid_list";

    /// <summary>The driver option that lowers the MTU.</summary>
    public const string MtuOption = "com.docker.network.driver.mtu";

    /// <summary>The option of an attachment with the sysctls of its interface, which is called IFNAME in them.</summary>
    public const string SysctlsOption = "com.docker.network.endpoint.sysctls";

    /// <summary>The VXLAN ID of the ingress network, which no other network may have.</summary>
    public const uint IngressVxlan = 4096;

    /// <summary>The highest VXLAN ID.</summary>
    public const uint MaxVxlan = (1 << 24) - 1;

    /// <summary>The command that lets Skep's nodes provide networks for which <see cref="IsEncrypted"/> is true.</summary>
    public const string EncryptCommand = "swarmctl cluster update default --encrypt-traffic";

    private const string EncryptedOption = "encrypted";

    /// <summary>Whether an allocated network is an overlay that tasks attach to. The ingress network is not.</summary>
    public static bool Is(Network? network) => network is { DriverState.Name: Driver, Spec.Ingress: false };

    /// <summary>Whether a network may run only where traffic is encrypted. As in Docker, the option's value does not matter.</summary>
    public static bool IsEncrypted(Network network) => network.DriverState?.Options.ContainsKey(EncryptedOption) == true;

    /// <summary>Why Skep's nodes cannot provide an allocated network that spans nodes; null if they can.</summary>
    public static string? WhyUnsupported(Network network)
    {
        if (network.DriverState?.Name is not Driver)
        {
            return $"it has the driver {network.DriverState?.Name}, and Skep nodes support only {Driver}";
        }

        int all = network.Ipam?.Configs.Count ?? 0;
        int six = network.Ipam?.Configs.Count(static c => c.Subnet.Contains(':', StringComparison.Ordinal)) ?? 0;
        return all - six == 1 && six <= 1 ? null
            : $"it has {all - six} IPv4 and {six} IPv6 subnets, and Skep nodes need one IPv4 subnet and at most one IPv6 subnet";
    }
}
