using System.CommandLine;
using Skep.DataPlane.Devices;
using Swarmctl.Connection;

namespace Swarmctl.DataPlane;

/// <summary><c>dataplane devices</c>: lists network devices and changes their drivers. It needs no manager.</summary>
internal static class DevicesCommand
{
    private static readonly Option<bool> Force = new("--force", "-f")
    {
        Description = "Bind the device even if a route uses it; this can disconnect the machine from the network",
    };
    private static readonly Argument<string[]> DriverAndDevices = CommandFactory.Words("DRIVER DEVICE");
    private static readonly Argument<string[]> Devices = CommandFactory.Words("DEVICE");

    /// <summary>The directory that tests use instead of <c>/</c>.</summary>
    internal static readonly Option<string> Root = new("--root")
    {
        Description = "Directory to use as the root of the file system",
        DefaultValueFactory = _ => "/",
        Hidden = true,
        Recursive = true,
    };

    public static Command All()
    {
        Command devices = Make("devices", "Show network devices, their drivers, and other drivers that support them", Show, Root);
        devices.Subcommands.Add(
            Make("bind", "Bind devices to a driver; the data plane can use those bound to vfio-pci", Bind, DriverAndDevices, Force));
        devices.Subcommands.Add(Make("unbind", "Return devices to their default kernel driver", Unbind, Devices));
        return devices;
    }

    private static Command Make(
        string name, string description, Action<ParseResult, CommandEnvironment, DeviceTree> run, params Symbol[] parts)
    {
        Command command = CommandFactory.Make(name, description, static (_, _) => Task.CompletedTask, parts);
        command.SetAction(parsed =>
        {
            try
            {
                run(parsed, (CommandEnvironment)parsed.InvocationConfiguration, new DeviceTree(parsed.GetValue(Root)!));
            }
            catch (DeviceRefusedException e)
            {
                throw new UserException(e.Message);
            }
        });
        return command;
    }

    private static void Show(ParseResult flags, CommandEnvironment around, DeviceTree tree) =>
        DeviceText.Write(around.Output, tree.List(), IsJson(flags));

    private static void Bind(ParseResult flags, CommandEnvironment around, DeviceTree tree)
    {
        if (flags.GetValue(DriverAndDevices) is not [var driver, .. { Length: > 0 } words])
        {
            throw new UserException("bind takes a driver and devices: swarmctl dataplane devices bind vfio-pci 0000:03:00.0");
        }
        var binder = new DeviceBinder(tree);
        bool force = flags.GetValue(Force);
        PciDevice[] devices = [.. words.Select(binder.Find)];
        // All devices are checked before the first one is changed.
        foreach (PciDevice device in devices.Where(d => d.Driver != driver))
        {
            binder.Check(device, driver, force);
        }
        Change(flags, around, devices, d => binder.Bind(d, driver, force));
        foreach (PciDevice device in devices)
        {
            if (tree.OthersInGroup(device) is { Count: > 0 } others)
            {
                around.Error.WriteLine(
                    $"Warning: IOMMU group {device.IommuGroup} of {device.Address} also contains {string.Join(", ", others)}: the data "
                    + "plane can use the group only when these are bound to vfio-pci or to no driver");
            }
        }
    }

    private static void Unbind(ParseResult flags, CommandEnvironment around, DeviceTree tree)
    {
        if (flags.GetValue(Devices) is not { Length: > 0 } words)
        {
            throw new UserException("unbind takes devices: swarmctl dataplane devices unbind 0000:03:00.0");
        }
        var binder = new DeviceBinder(tree);
        Change(flags, around, [.. words.Select(binder.Find)], binder.Unbind);
    }

    private static void Change(ParseResult flags, CommandEnvironment around, PciDevice[] devices, Func<PciDevice, PciDevice> change)
    {
        List<PciDevice> changed = [];
        foreach (PciDevice device in devices)
        {
            PciDevice now = change(device);
            changed.Add(now);
            if (!IsJson(flags))
            {
                around.Output.WriteLine(
                    $"{now.Address}: {device.Driver ?? "no driver"} → "
                    + $"{now.Driver ?? "no driver"}{(now.Interfaces.Count > 0 ? $", {string.Join(", ", now.Interfaces)}" : "")}");
                around.Output.Flush();
            }
        }
        if (IsJson(flags))
        {
            DeviceText.Write(around.Output, changed, json: true);
        }
    }

    private static bool IsJson(ParseResult flags) => flags.GetValue(GlobalFlags.Format) == "json";
}
