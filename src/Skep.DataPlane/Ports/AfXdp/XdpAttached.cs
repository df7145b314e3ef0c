using Skep.DataPlane.Native;
using Skep.Linux.Netlink;

namespace Skep.DataPlane.Ports.AfXdp;

/// <summary>Finds the XDP program of a device (rtnetlink(7), IFLA_XDP), and explains how to remove it.</summary>
internal static class XdpAttached
{
    /// <summary>Describes the program in a sentence.</summary>
    public static string Describe(string device, int index)
    {
        if (Id(index) is not { } id)
        {
            return "its name is not available (ip link shows it)";
        }
        string name = $"'{Bpf.ProgramName(id) ?? "unnamed"}' (program {id})";
        return Bpf.LinkOf(id, index) is { } link
            ? $"{name}, attached by link {link}. It is detached when the process that created it ends, or with: bpftool "
            + $"link detach id {link}"
            : $"{name}. Remove it with: ip link set dev {device} xdp off; ip link set dev {device} xdpgeneric off";
    }

    /// <summary>The id of the program on a device; null if there is none, or the kernel does not report it.</summary>
    public static uint? Id(int index)
    {
        try
        {
            return RouteNetlink.XdpProgram(index);
        }
        catch (IOException)
        {
            // The id only adds detail to another error, which must not be hidden.
            return null;
        }
    }
}
