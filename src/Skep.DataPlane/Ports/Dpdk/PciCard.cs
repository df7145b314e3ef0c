using System.Text.RegularExpressions;

namespace Skep.DataPlane.Ports.Dpdk;

/// <summary>
/// Checks a network card in the kernel's files. This shows what EAL's errors do not say: which driver uses the card, and what is missing.
/// </summary>
internal static partial class PciCard
{
    private const string Driver = "vfio-pci";

    [GeneratedRegex("^[0-9a-fA-F]{4}:[0-9a-fA-F]{2}:[0-9a-fA-F]{2}\\.[0-7]$")]
    private static partial Regex Address();

    /// <summary>Whether the name of a device is an address such as 0000:00:05.0.</summary>
    public static bool IsAddress(string device) => Address().IsMatch(device);

    /// <summary>Checks whether DPDK can use a card.</summary>
    /// <exception cref="IOException">Something is missing; the message says what, and how to get it.</exception>
    public static void Require(string address, string system = "/sys", string vfio = "/dev/vfio/vfio")
    {
        if (!IsAddress(address))
        {
            throw new IOException(
                $"'{address}' is not the address of a network card: expected for example 0000:00:05.0 (lspci -D lists them)");
        }
        string card = $"{system}/bus/pci/devices/{address}";
        if (!Directory.Exists(card))
        {
            throw new IOException($"there is no network card {address} (lspci -D lists all cards)");
        }
        string? driver = Path.GetFileName(new DirectoryInfo($"{card}/driver").LinkTarget);
        // Mellanox cards keep the kernel's driver, because DPDK's driver works through it.
        if (driver is "mlx4_core" or "mlx5_core" or "igb_uio" or "uio_pci_generic")
        {
            return;
        }
        if (!Directory.Exists($"{system}/module/vfio_pci"))
        {
            throw new IOException(
                $"network card {address} cannot be used: the kernel's module {Driver} is not loaded (load it as root "
                + $"with 'modprobe {Driver}')");
        }
        if (driver != Driver)
        {
            throw new IOException(
                $"network card {address} is used by the driver '{driver ?? "none"}': run as root 'swarmctl dataplane devices bind "
                + $"{Driver} {address}'; the kernel's interface for it then disappears");
        }
        try
        {
            File.Open(vfio, FileMode.Open, FileAccess.ReadWrite).Dispose();
        }
        catch (UnauthorizedAccessException)
        {
            throw new IOException(
                $"network card {address} cannot be used: {vfio} cannot be opened (this needs root, or permissions for that file and for "
                + "the card's group in the same directory)");
        }
    }
}
