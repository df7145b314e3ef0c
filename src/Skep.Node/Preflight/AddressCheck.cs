using System.Net;
using System.Net.Sockets;

namespace Skep.Node.Preflight;

/// <summary>Whether others reach this node where they are told to.</summary>
internal static class AddressCheck
{
    public const string Name = "address";

    /// <summary>What VirtualBox and QEMU give every machine behind their own translation.</summary>
    private static readonly IPAddress OfEveryMachine = IPAddress.Parse("10.0.2.15");

    public static CheckResult Decide(AddressFacts facts)
    {
        int port = facts.Listen.Port;
        if (!IsAny(facts.Listen.Address) && !IPAddress.IsLoopback(facts.Listen.Address) && facts.DeviceOf(facts.Listen.Address) is null
            && !facts.Hidden.Contains(facts.Listen.Address))
        {
            return new(Name, CheckLevel.Error, $"{facts.Listen.Address} is not this machine's. {Instead(facts, "--listen-remote-api")}");
        }
        if (!facts.Manages)
        {
            return new(Name, CheckLevel.Ok, "this node is a worker, which nobody connects to");
        }
        if (!IPAddress.TryParse(facts.ToldHost, out IPAddress? told))
        {
            return new(Name, CheckLevel.Ok, $"others are told to reach this machine at {facts.ToldHost}");
        }
        if (IPAddress.IsLoopback(told))
        {
            return new(Name, CheckLevel.Ok, $"{told}: only this machine reaches the node");
        }
        if (facts.DeviceOf(told) is not { } device)
        {
            return new(
                Name,
                CheckLevel.Warning,
                $"{told} is not this machine's, so others need a translation to reach it. {Instead(facts, "--advertise-remote-api")}");
        }
        if (told.Equals(OfEveryMachine) && facts.Translator is { } translator)
        {
            return Shared(facts, told, $"{told} is the same on every {translator} machine");
        }
        if (told.Equals(facts.Manager))
        {
            return Shared(facts, told, $"{told} is this machine's, and the address of the manager that is joined");
        }
        return device.IsLeased
            ? new(
                Name,
                CheckLevel.Warning,
                $"{told} ({device.Interface}) is leased and may change. Make it fixed, or advertise a name: "
                + $"--advertise-remote-api {facts.Hostname}:{port}")
            : new(Name, CheckLevel.Ok, $"others reach this machine at {told} ({device.Interface})");
    }

    // With no other address a node can still run alone, as on a laptop.
    private static CheckResult Shared(AddressFacts facts, IPAddress told, string what) =>
        Best(facts, besides: facts.DeviceOf(told)) is { } other
        ? new(
            Name,
            CheckLevel.Error,
            $"{what}. Others reach this one at {other.Address} ({other.Interface}): "
            + $"--listen-remote-api {new IPEndPoint(other.Address, facts.Listen.Port)}")
        : new(
            Name,
            CheckLevel.Warning,
            $"{what}. This one has no other, so it can only run alone. Give it a second network that the machines share");

    private static string Instead(AddressFacts facts, string flag) => Best(facts, besides: null) is { } device
        ? $"It has {device.Address}/{device.PrefixLength} ({device.Interface}): {flag} {new IPEndPoint(device.Address, facts.Listen.Port)}"
        : "It has none but its loopback: connect it to a network first";

    // An address in the manager's network is the likeliest, one of a bridge for containers the last.
    private static DeviceAddress? Best(AddressFacts facts, DeviceAddress? besides) => facts.Devices
        // Beside an address that every machine has, the others of its device are no better, and those for containers reach nobody.
        .Where(device => !device.Address.IsIPv6LinkLocal
            && (besides is null || (device.Interface != besides.Interface && !device.IsForContainers)))
        .OrderByDescending(device => facts.Manager is { } manager && new IPNetwork(Masked(device), device.PrefixLength).Contains(manager))
        .ThenBy(static device => device.IsForContainers)
        .ThenBy(static device => device.Address.AddressFamily == AddressFamily.InterNetworkV6)
        .FirstOrDefault();

    private static IPAddress Masked(DeviceAddress device)
    {
        byte[] bytes = device.Address.GetAddressBytes();
        for (int bit = device.PrefixLength; bit < bytes.Length * 8; bit++)
        {
            bytes[bit / 8] &= (byte)~(0x80 >> (bit % 8));
        }
        return new IPAddress(bytes);
    }

    private static bool IsAny(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
}

/// <summary>Where the node listens, and what the machine has.</summary>
internal sealed record AddressFacts
{
    /// <summary>Where the node is to listen.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>Address or name at which others are told to reach it.</summary>
    public required string ToldHost { get; init; }

    /// <summary>The machine's addresses, without its loopback.</summary>
    public required IReadOnlyList<DeviceAddress> Devices { get; init; }

    /// <summary>Addresses that a program can listen on as well: of the loopback device, and of devices that are down.</summary>
    public IReadOnlyCollection<IPAddress> Hidden { get; init; } = [];

    /// <summary>The node's name.</summary>
    public required string Hostname { get; init; }

    /// <summary>Whether others connect to this node, or may come to.</summary>
    public bool Manages { get; init; } = true;

    /// <summary>What the machine is behind, if that gives every machine the same address: VirtualBox or QEMU.</summary>
    public string? Translator { get; init; }

    /// <summary>The address of the manager that is joined; null for none, and for one that runs on this machine.</summary>
    public IPAddress? Manager { get; init; }

    /// <summary>The device that has an address.</summary>
    public DeviceAddress? DeviceOf(IPAddress address) => Devices.FirstOrDefault(device => device.Address.Equals(address));
}

/// <summary>An address of the machine.</summary>
/// <param name="Interface">The device that has it.</param>
/// <param name="PrefixLength">The size of its network.</param>
/// <param name="IsLeased">Whether it ends unless it is renewed.</param>
internal sealed record DeviceAddress(string Interface, IPAddress Address, int PrefixLength, bool IsLeased)
{
    /// <summary>Whether the device joins the machine's containers, by the names that engines give it.</summary>
    public bool IsForContainers => Interface.StartsWith("docker", StringComparison.Ordinal)
        || Interface.StartsWith("br-", StringComparison.Ordinal) || Interface.StartsWith("podman", StringComparison.Ordinal)
        || Interface.StartsWith("virbr", StringComparison.Ordinal) || Interface.StartsWith("veth", StringComparison.Ordinal);
}
