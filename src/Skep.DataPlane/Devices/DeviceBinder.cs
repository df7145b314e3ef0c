namespace Skep.DataPlane.Devices;

/// <summary>
/// Binds PCI devices to drivers, using sysfs(5). It checks everything before the first change. If the kernel refuses nevertheless, it binds
/// the previous driver again.
/// </summary>
/// <param name="write">Writes a text to a file; null to use the file system.</param>
public sealed class DeviceBinder(DeviceTree tree, Action<string, string>? write = null)
{
    private const string Vfio = "vfio-pci";
    private readonly Action<string, string> _write = write ?? File.WriteAllText;

    /// <summary>Finds a device.</summary>
    /// <param name="word">The address, with or without the domain 0000, or the name of the interface.</param>
    /// <exception cref="DeviceRefusedException">There is no such device.</exception>
    public PciDevice Find(string word)
    {
        IReadOnlyList<PciDevice> devices = tree.List();
        return devices.FirstOrDefault(d => d.Address == word || d.Address == "0000:" + word || d.Interfaces.Contains(word))
            ?? throw new DeviceRefusedException(
                $"no device '{word}': expected an address such as {(devices.Count > 0 ? devices[0].Address : "0000:03:00.0")}, or the "
                + "name of an interface; swarmctl dataplane devices lists them");
    }

    /// <summary>Checks whether a device can be bound to a driver.</summary>
    /// <param name="driver">The driver's name.</param>
    /// <param name="force">Whether this is allowed even if it may disconnect the machine from the network.</param>
    /// <exception cref="DeviceRefusedException">The device cannot be bound, or this would be dangerous.</exception>
    public void Check(PciDevice device, string driver, bool force = false)
    {
        CheckIdle(device, force);
        if (driver.Length == 0 || driver.Any(c => !char.IsAsciiLetterOrDigit(c) && c is not ('-' or '_' or '.')) || driver[0] == '.')
        {
            throw new DeviceRefusedException($"'{driver}' is not a valid driver name");
        }
        if (!tree.IsLoaded(driver))
        {
            var modules = new KernelModules(tree.Root);
            throw new DeviceRefusedException(modules.Has(driver)
                ? $"the driver {driver} is not loaded: modprobe {driver}"
                : $"the driver {driver} is not loaded, and kernel {modules.Release} has no such module for modprobe {driver}: install "
                + $"the modules of this kernel{(driver == Vfio ? ", or a kernel with CONFIG_VFIO_PCI" : "")}");
        }
        string unsafeMode = Path.Combine(tree.Root, "sys/module/vfio/parameters/enable_unsafe_noiommu_mode");
        if (driver == Vfio && device.IommuGroup is null && DeviceTree.Text(unsafeMode) is not ("Y" or "1"))
        {
            throw new DeviceRefusedException(
                $"no IOMMU protects the memory from {device.Address}: enable the IOMMU (in the firmware, and with the kernel parameter "
                + $"intel_iommu=on or amd_iommu=on), or allow the device to access all memory: echo 1 > "
                + $"/{Path.GetRelativePath(tree.Root, unsafeMode)}");
        }
    }

    /// <summary>Binds a device.</summary>
    /// <param name="device">The device, as returned by <see cref="Find"/>.</param>
    /// <param name="driver">The driver's name.</param>
    /// <param name="force">Whether this is allowed even if it may disconnect the machine from the network.</param>
    /// <returns>The device after the change.</returns>
    /// <exception cref="DeviceRefusedException">The device was not bound; the message says why, and which driver it has now.</exception>
    public PciDevice Bind(PciDevice device, string driver, bool force = false)
    {
        if (device.Driver == driver)
        {
            return device;
        }
        Check(device, driver, force);
        return Change(device, driver, () => Write("drivers", driver, "bind", device.Address));
    }

    /// <summary>Binds a device to the kernel's own driver again.</summary>
    /// <param name="device">The device, as returned by <see cref="Find"/>.</param>
    /// <returns>The device after the change; without a driver if the kernel has none for it.</returns>
    /// <exception cref="DeviceRefusedException">The device is not bound to a driver for user programs, or the kernel refuses.</exception>
    public PciDevice Unbind(PciDevice device)
    {
        if (!device.IsAway && device.Driver is not null)
        {
            throw new DeviceRefusedException($"{device.Address} already uses the kernel's driver {device.Driver}");
        }
        return Change(device, null, () => _write(Path.Combine(tree.Bus, "drivers_probe"), device.Address));
    }

    private static void CheckIdle(PciDevice device, bool force)
    {
        if (!force && device.IsActive)
        {
            throw new DeviceRefusedException(
                $"{device.Address} is {string.Join(", ", device.Routed)}, which is used by "
                + $"{(device.CarriesDefaultRoute ? "the default route: this machine may lose its network connection" : "a route")}; "
                + "--force binds it anyway");
        }
    }

    private PciDevice Change(PciDevice device, string? driver, Action bind)
    {
        string overriding = Path.Combine(tree.Bus, "devices", device.Address, "driver_override");
        string before = DeviceTree.Text(overriding);
        try
        {
            _write(overriding, driver is null ? "\n" : driver);
            if (device.Driver is not null)
            {
                Write("drivers", device.Driver, "unbind", device.Address);
            }
            bind();
            string? now = Driver(device);
            if (driver is not null && now != driver)
            {
                throw new IOException($"the kernel bound it to {now ?? "no driver"} instead");
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            string end = Restore(device, overriding, before);
            throw new DeviceRefusedException(e is UnauthorizedAccessException
                ? $"{device.Address} cannot be bound: this needs root ({end})"
                : $"{device.Address} cannot be bound to {driver ?? "its kernel driver"}: {e.Message}; {end}", e);
        }
        return tree.List().FirstOrDefault(d => d.Address == device.Address) ?? device;
    }

    // Reports the final state, because restoring may fail, too.
    private string Restore(PciDevice device, string overriding, string before)
    {
        try
        {
            _write(overriding, before is "" or "(null)" ? "\n" : before);
            string? now = Driver(device);
            if (now != device.Driver)
            {
                if (now is not null)
                {
                    Write("drivers", now, "unbind", device.Address);
                }
                if (device.Driver is not null)
                {
                    Write("drivers", device.Driver, "bind", device.Address);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The final state is read below.
        }
        string? at = Driver(device);
        return at == device.Driver
            ? $"its driver is still {at ?? "none"}"
            : $"and {device.Driver ?? "no driver"} could not be bound again: its driver is now {at ?? "none"}";
    }

    private string? Driver(PciDevice device) => DeviceTree.LinkName(Path.Combine(tree.Bus, "devices", device.Address), "driver");

    private void Write(string directory, string driver, string file, string word) =>
        _write(Path.Combine(tree.Bus, directory, driver, file), word);
}
