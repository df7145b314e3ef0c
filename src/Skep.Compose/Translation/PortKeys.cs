using System.Globalization;
using System.Net;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Notations;

namespace Skep.Compose.Translation;

/// <summary>Published ports. A port with an address is never opened on another one.</summary>
internal static class PortKeys
{
    public static void Apply(ServiceDraft service)
    {
        // Every port of a task is reachable on its networks.
        service["expose"].Whole();

        Setting ports = service.For("endpoint", service["ports"]);
        switch (service["network_mode"].Text)
        {
            case EngineNetworks.Host when ports.IsSet:
                ports.Whole().Warning("ignored: with network_mode host, the tasks listen directly on their node's ports");
                return;
            case "none" when ports.IsSet:
                ports.Whole().Warning("ignored: with network_mode none, no port is published");
                return;
        }

        IEnumerable<(Setting, PortConfig, Setting)> ordered = ports.Items
            .Select(static keys => (Keys: keys, Port: Translate(keys), Address: keys["host_ip"]))
            .DistinctBy(static entry => (entry.Port, entry.Address.Text ?? ""))
            .OrderBy(static entry => (entry.Port.PublishedPort, entry.Port.TargetPort, entry.Port.Protocol));
        foreach ((Setting keys, PortConfig port, Setting address) in ordered)
        {
            if (!address.IsSet)
            {
                service.For($"endpoint.ports[{service.Spec.Endpoint.Ports.Count}]", keys);
                service.Spec.Endpoint.Ports.Add(port);
            }
            else if (address.Parse(ParseAddress) is { } bound)
            {
                if (port.Name.Length > 0)
                {
                    keys["name"].Warning("ignored: a port with an address has no name");
                }
                HostKeys.Set(service, keys, () => HostOptions.AddBoundPort(service.Spec, bound, port));
            }
        }
    }

    private static PortConfig Translate(Setting keys)
    {
        uint[] published = keys["published"].Parse(static text => text.Split('-', 2).Select(ParsePort).ToArray()) ?? [0];
        if (published[0] != published[^1])
        {
            keys["published"].Warning($"one port of a range cannot be chosen automatically; the first, {published[0]}, is published");
        }
        return new()
        {
            Name = keys["name"].Text ?? "",
            TargetPort = keys["target"].Parse(ParsePort),
            PublishedPort = published[0],
            Protocol = keys["protocol"].Choice<PortConfig.Types.Protocol>() ?? default,
            PublishMode = keys["mode"].Choice<PortConfig.Types.PublishMode>() ?? default,
        };
    }

    private static uint ParsePort(string text) => ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port)
        ? port
        : throw new NotationException(UserText.Short(text), "expected a port from 1 to 65535");

    // .NET would accept a single number as an address.
    public static IPAddress ParseAddress(string text) =>
        text.AsSpan().ContainsAny('.', ':') && IPAddress.TryParse(text, out IPAddress? address)
            ? address
            : throw new NotationException(UserText.Short(text), "expected an IP address, such as 127.0.0.1");
}
