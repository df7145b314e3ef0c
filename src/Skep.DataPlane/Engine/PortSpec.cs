using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Engine;

/// <summary>A port as a user specifies it: <c>afpacket:eth1,address=192.0.2.1/24,gateway=192.0.2.254,tap=skep0</c>.</summary>
/// <param name="Device">The driver's name for it.</param>
/// <param name="Interface">The addresses and gateways.</param>
/// <param name="Tap">The name of the tap device that passes other packets to the kernel; null for none.</param>
/// <param name="Fallback">The device to open with <c>afpacket</c> if the driver does not start; null to fail then.</param>
/// <param name="Options">The options for the driver.</param>
public sealed record PortSpec(
    string Driver, string Device, InterfaceConfig Interface, string? Tap, string? Fallback, IReadOnlyDictionary<string, string> Options)
{
    private static readonly string[] Drivers = ["afpacket", "afxdp", "dpdk"];

    // The maximum length of a device's name in the kernel.
    private const int MaxDeviceBytes = 15;

    /// <summary>Parses a port.</summary>
    /// <exception cref="FormatException">The text is invalid; the message says what is wrong, and what was expected.</exception>
    public static PortSpec Parse(string text)
    {
        string[] parts = text.Split(',', StringSplitOptions.TrimEntries);
        int colon = parts[0].IndexOf(':', StringComparison.Ordinal);
        string driver = colon > 0 ? parts[0][..colon] : "";
        string device = parts[0][(colon + 1)..];
        if (!Drivers.Contains(driver) || device.Length == 0)
        {
            throw new FormatException(
                $"port '{text}': expected a driver ({string.Join(", ", Drivers)}), a colon and a device, as in "
                + "afpacket:eth1,address=192.0.2.1/24");
        }
        List<LinkAddress> addresses = [];
        IpAddr? gateway4 = null, gateway6 = null;
        string? tap = null, fallback = null;
        var options = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string part in parts.Skip(1))
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            (string name, string value) = equals > 0 ? (part[..equals], part[(equals + 1)..]) : (part, "");
            switch (name)
            {
                case "address":
                    addresses.Add(LinkAddress.Parse(value));
                    break;
                case "gateway":
                    var gateway = IpAddr.Parse(value);
                    gateway4 = gateway.IsV4 ? gateway : gateway4;
                    gateway6 = gateway.IsV4 ? gateway6 : gateway;
                    break;
                case "tap":
                    tap = DeviceName(text, "tap", value);
                    break;
                case "fallback":
                    fallback = DeviceName(text, "fallback", value);
                    break;
                case "":
                    throw new FormatException($"port '{text}': there is an empty option between two commas");
                default:
                    options[name] = value;
                    break;
            }
        }
        return new PortSpec(
            driver, device, new InterfaceConfig(addresses) { GatewayV4 = gateway4, GatewayV6 = gateway6 }, tap, fallback, options);
    }

    private static string DeviceName(string text, string word, string value) =>
        value.Length is > 0 and <= MaxDeviceBytes && !value.Any(static c => c is '/' or ' ')
            ? value
            : throw new FormatException(
                $"port '{text}': {word}={value} is not a valid device name: expected 1 to {MaxDeviceBytes} "
                + "characters without / and spaces");
}
