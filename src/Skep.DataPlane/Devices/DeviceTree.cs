using System.Globalization;

namespace Skep.DataPlane.Devices;

/// <summary>The machine's PCI devices, read from sysfs(5).</summary>
/// <param name="root">The directory to use as <c>/</c>.</param>
public sealed class DeviceTree(string root = "/")
{
    private const int MaxInterfaceDepth = 2;

    internal string Root { get; } = root;

    internal string Bus => Path.Combine(Root, "sys/bus/pci");

    /// <summary>Returns network controllers, and other devices that an installed DPDK driver supports or uses, sorted by address.</summary>
    public IReadOnlyList<PciDevice> List()
    {
        string directory = Path.Combine(Bus, "devices");
        if (!Directory.Exists(directory))
        {
            return [];
        }
        string[] paths = [.. Directory.GetDirectories(directory).Order(StringComparer.Ordinal)];
        Dictionary<string, PciId> ids = paths.ToDictionary(p => p, Id);
        var names = PciNames.Read(Root, ids.Values);
        var modules = new KernelModules(Root);
        IReadOnlyList<PollModeDriver> drivers = PollModeDriver.ReadAll(Root);
        var routes = RoutedInterfaces.Read(Root);
        List<PciDevice> devices = [];
        foreach (string path in paths)
        {
            PciId id = ids[path];
            string? driver = LinkName(path, "driver");
            string[] pollMode = [.. drivers.Where(d => d.Supports(id)).Select(d => d.Name).Distinct().Order(StringComparer.Ordinal)];
            if (!id.IsNetwork && pollMode.Length == 0 && !PciDevice.UserDrivers.Contains(driver))
            {
                continue;
            }
            string[] interfaces = [.. Interfaces(path, 0).Order(StringComparer.Ordinal)];
            string[] possible = [.. modules.For(Text(path, "modalias"))
                .Concat(PciDevice.UserDrivers.Where(d => IsLoaded(d) || modules.Has(d)))
                .Distinct().Where(d => d != driver && !IsSame(d, driver)).Order(StringComparer.Ordinal)];
            devices.Add(new PciDevice(
                Path.GetFileName(path),
                id,
                names.Vendor(id),
                names.Model(id),
                driver,
                possible,
                interfaces,
                [.. interfaces.Where(i => routes.Carries(Root, i))],
                interfaces.Any(i => routes.CarriesDefault(Root, i)), pollMode, LinkName(path, "iommu_group"), Node(path)));
        }
        return devices;
    }

    /// <summary>
    /// Returns the other devices in an IOMMU group that use a kernel driver, as "0000:03:00.1 (i40e)". A program can only use a group as a
    /// whole through vfio. Bridges do not count.
    /// </summary>
    public IReadOnlyList<string> OthersInGroup(PciDevice device)
    {
        string directory = Path.Combine(Root, "sys/kernel/iommu_groups", device.IommuGroup ?? "-", "devices");
        return !Directory.Exists(directory) ? [] :
        [
            .. Directory.GetFileSystemEntries(directory)
            .Select(f => Path.GetFileName(f)).Where(a => a != device.Address).Order(StringComparer.Ordinal)
                .Select(a => (Address: a, Driver: LinkName(Path.Combine(Bus, "devices", a), "driver")))
                .Where(o => o.Driver is not (null or "pcieport") && !PciDevice.UserDrivers.Contains(o.Driver)).Select(
                    o => $"{o.Address} ({o.Driver})"),
        ];
    }

    internal bool IsLoaded(string driver) => Directory.Exists(Path.Combine(Bus, "drivers", driver));

    /// <summary>The last part of a symbolic link's target; null if the link does not exist.</summary>
    internal static string? LinkName(string directory, string link) =>
        new FileInfo(Path.Combine(directory, link)).LinkTarget is { } target ? Path.GetFileName(target.TrimEnd('/')) : null;

    /// <summary>The text of a file; empty if it does not exist.</summary>
    internal static string Text(params string[] path)
    {
        string file = Path.Combine(path);
        return File.Exists(file) ? File.ReadAllText(file).Trim() : "";
    }

    // A module's file name can differ from the driver's name: virtio_pci contains the driver virtio-pci.
    private static bool IsSame(string module, string? driver) => module.Replace('-', '_') == driver?.Replace('-', '_');

    private static PciId Id(string path)
    {
        int Number(
            string name) => int.TryParse(
                Text(path, name).Replace("0x", "", StringComparison.Ordinal),
                NumberStyles.HexNumber,
                CultureInfo.InvariantCulture,
                out int n) ? n : 0;
        return new PciId(
            (ushort)Number("vendor"),
            (ushort)Number("device"),
            (ushort)Number("subsystem_vendor"),
            (ushort)Number("subsystem_device"),
            Number("class"));
    }

    private static int? Node(string path) =>
        int.TryParse(Text(path, "numa_node"), CultureInfo.InvariantCulture, out int node) && node >= 0 ? node : null;

    // For a virtio device, there is another device between it and its interface.
    private static IEnumerable<string> Interfaces(string path, int depth)
    {
        string net = Path.Combine(path, "net");
        IEnumerable<string> here = Directory.Exists(net) ? Directory.GetDirectories(net).Select(d => Path.GetFileName(d)) : [];
        return depth == MaxInterfaceDepth ? here : here.Concat(
            Directory.GetDirectories(path, "virtio*").Where(d => new DirectoryInfo(d).LinkTarget is null).SelectMany(
                d => Interfaces(d, depth + 1)));
    }
}
