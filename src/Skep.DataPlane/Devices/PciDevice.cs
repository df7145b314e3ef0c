namespace Skep.DataPlane.Devices;

/// <summary>The current state of a PCI device that can send and receive frames.</summary>
/// <param name="Address">Domain, bus, device and function: <c>0000:03:00.0</c>.</param>
/// <param name="Id">Its identification numbers.</param>
/// <param name="Vendor">The vendor's name, or its number if the name is unknown.</param>
/// <param name="Model">The device's name, or its number if the name is unknown.</param>
/// <param name="Driver">The driver that it is bound to; null if there is none.</param>
/// <param name="PossibleDrivers">Other drivers on this machine that support it, loaded or not.</param>
/// <param name="Interfaces">Its network interfaces; it only has some with a kernel driver.</param>
/// <param name="Routed">Those interfaces that are used by a route.</param>
/// <param name="CarriesDefaultRoute">Whether one of them is used by the default route.</param>
/// <param name="PollModeDrivers">The installed DPDK drivers that support it.</param>
/// <param name="IommuGroup">Its IOMMU group; null if there is no active IOMMU.</param>
/// <param name="NumaNode">The NUMA node that it is attached to; null if there is only one.</param>
public sealed record PciDevice(
    string Address,
    PciId Id,
    string Vendor,
    string Model,
    string? Driver,
    IReadOnlyList<string> PossibleDrivers,
    IReadOnlyList<string> Interfaces,
    IReadOnlyList<string> Routed, bool CarriesDefaultRoute, IReadOnlyList<string> PollModeDrivers, string? IommuGroup, int? NumaNode)
{
    /// <summary>Whether the machine uses it for a route.</summary>
    public bool IsActive => Routed.Count > 0;

    /// <summary>Whether it is bound to a driver for user programs, so that the kernel has no interface for it.</summary>
    public bool IsAway => UserDrivers.Contains(Driver);

    /// <summary>The drivers that give programs access to devices.</summary>
    internal static readonly string[] UserDrivers = ["vfio-pci", "uio_pci_generic", "igb_uio"];
}

/// <summary>The numbers by which drivers recognize a device.</summary>
/// <param name="SubsystemVendor">The card's vendor.</param>
/// <param name="SubsystemDevice">The subsystem (card).</param>
/// <param name="Class">Class, subclass and interface: 0x020000 is Ethernet.</param>
public readonly record struct PciId(ushort Vendor, ushort Device, ushort SubsystemVendor, ushort SubsystemDevice, int Class)
{
    private const int Network = 0x02;

    /// <summary>Whether it is a network controller.</summary>
    public bool IsNetwork => Class >> 16 == Network;
}
