using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Validation;

namespace Skep.Compose.Translation;

/// <summary>The networks of a stack, and the attachments of its services.</summary>
internal sealed class NetworkKeys
{
    public const string Kind = "network";

    private const string BridgeOption = "com.docker.network.bridge.";

    private readonly StackDraft _stack;
    private readonly Dictionary<string, string> _names = [];

    public NetworkKeys(StackDraft stack)
    {
        _stack = stack;
        foreach (Setting keys in stack.Root["networks"].Entries)
        {
            string name = _names[keys.Key] = stack.NameOf(keys).Replace('.', '-');
            if (!StackDraft.IsExternal(keys))
            {
                Add(Translate(name, keys), keys);
            }
        }
    }

    public void Attach(ServiceDraft service)
    {
        if (service["networks"].Entries.Count > AttachmentRules.MaxNetworks)
        {
            service["networks"].Whole().Error($"a service has at most {AttachmentRules.MaxNetworks} networks; remove some");
            return;
        }
        if (OwnerOf(service) is not null)
        {
            ShareNetwork(service);
            return;
        }
        var attachments = new List<NetworkAttachmentConfig>();
        if (service.For("task.networks", service["network_mode"]) is { IsSet: true } mode)
        {
            attachments.Add(new() { Target = NetworkOf(service, mode) });
        }
        foreach (Setting keys in service.For("task.networks", service["networks"]).Entries)
        {
            string name = _names.GetValueOrDefault(keys.Key, keys.Key);
            if (attachments.Find(known => known.Target == name) is not { } attachment)
            {
                attachments.Add(attachment = new() { Target = name });
            }
            if (name is not (EngineNetworks.Host or EngineNetworks.Bridge))
            {
                attachment.Aliases.Add([.. keys["aliases"].Texts.Append(service.Keys.Key).Except(attachment.Aliases)]);
                AddAddress(attachment, keys["ipv4_address"], AddressFamily.InterNetwork);
                AddAddress(attachment, keys["ipv6_address"], AddressFamily.InterNetworkV6);
            }
            AddOptions(attachment, keys["driver_opts"]);
        }
        service.Spec.Task.Networks.Add(attachments.OrderBy(static attachment => attachment.Target, StringComparer.Ordinal));
        if (attachments.Count > 1 && attachments.Find(static a => a.Target is EngineNetworks.Host or EngineNetworks.Bridge) is { } local)
        {
            service["networks"].Error($"a task on the network {local.Target} cannot have other networks; remove it or the others");
        }
    }

    private static void AddOptions(NetworkAttachmentConfig attachment, Setting options)
    {
        foreach (Setting option in options.Entries)
        {
            if (option is { Key: OverlayNetworks.SysctlsOption, Text: { } sysctls })
            {
                attachment.DriverAttachmentOpts[option.Key] = sysctls;
            }
            else
            {
                option.Whole().Warning("ignored: the interface has the default setting");
            }
        }
    }

    private static string? OwnerOf(ServiceDraft service) =>
        service["network_mode"].Text?.Split(':', 2) is ["service", var key] ? key : null;

    // The reader has refused a cycle, as one of dependencies. The limit is for a model that it has not checked.
    private static void ShareNetwork(ServiceDraft service)
    {
        Setting mode = service["network_mode"];
        ServiceDraft? owner = service;
        for (int steps = 0; owner is not null && OwnerOf(owner) is { } key && steps < service.Stack.Services.Count; steps++)
        {
            owner = service.Stack.Services.GetValueOrDefault(key);
        }
        if (owner is null)
        {
            mode.Error("that service is not active; select its profile");
            return;
        }
        if (owner["network_mode"].Text == EngineNetworks.Host)
        {
            service.Spec.Task.Networks.Add(new NetworkAttachmentConfig { Target = EngineNetworks.Host });
            return;
        }
        HostKeys.Set(service, mode, () => service.Spec.Annotations.Labels[SkepLabels.NetworkOf.Name] = owner.Name);
        if (service.Spec.Annotations.Labels.Keys.Any(static key => key.StartsWith("traefik.http.", StringComparison.OrdinalIgnoreCase)))
        {
            mode.Error($"the service has no address of its own, so routes cannot reach it; move its Traefik labels to {owner.Keys.Key}");
        }
    }

    private static void ApplyOptions(Setting options, Driver driver)
    {
        foreach (Setting option in options.Entries)
        {
            switch (option.Key, option.Text)
            {
                case (BridgeOption + "host_binding_ipv4", not "0.0.0.0"):
                    option.Error("not supported: ports would be published on all addresses; write the address in each entry of ports");
                    continue;
                case (BridgeOption + "enable_icc" or BridgeOption + "enable_ip_masquerade", _) when option.Flag == false:
                    option.Error("not supported: the network would not be restricted; use separate networks, or internal: true");
                    continue;
                case var _ when option.Key.StartsWith(BridgeOption, StringComparison.Ordinal):
                    option.Warning("ignored: the network is an overlay, not a bridge");
                    continue;
                case ("encrypted", _):
                    option.Warning($"Skep's nodes run tasks on this network only after {OverlayNetworks.EncryptCommand}");
                    break;
                case (not (OverlayNetworks.MtuOption or OverlayNetworks.VxlanOption), _):
                    option.Warning("ignored by Skep's nodes; Docker Engines receive it");
                    break;
            }
            driver.Options[option.Key] = option.Text ?? "";
        }
    }

    private static IPAMOptions? Addresses(Setting keys) => !keys.IsSet ? null : new()
    {
        Driver = new() { Name = keys["driver"].Text ?? "default" },
        Configs =
        {
            keys["config"].Items.Select(static config => new IPAMConfig
            {
                Subnet = config["subnet"].Text ?? "",
                Range = config["ip_range"].Text ?? "",
                Gateway = config["gateway"].Text ?? "",
                Reserved = { config["aux_addresses"].Pairs },
            }),
        },
    };

    private NetworkSpec Translate(string name, Setting keys)
    {
        if (keys["driver"] is { IsSet: true, Text: not (OverlayNetworks.Driver or EngineNetworks.Bridge) } driver)
        {
            driver.Error($"{UserText.Quote(UserText.Short(driver.Text ?? ""))} is not supported: networks are overlays; remove the key, "
                + "or give the services network_mode: host");
        }
        if (keys["enable_ipv4"].Flag == false)
        {
            keys["enable_ipv4"].Error("false is not supported: every network has IPv4 addresses; remove the key");
        }
        var network = new NetworkSpec
        {
            Annotations = new() { Name = name, Labels = { _stack.Labels(keys["labels"]) } },
            DriverConfig = new() { Name = OverlayNetworks.Driver },
            Internal = keys["internal"].Flag == true,
            Attachable = keys["attachable"].Flag == true,
            Ipv6Enabled = keys["enable_ipv6"].Flag == true,
            Ipam = Addresses(keys["ipam"]),
        };
        ApplyOptions(keys["driver_opts"], network.DriverConfig);
        _stack.Locate(Kind, name, "ipam", keys["ipam"]["config"]);
        _stack.Locate(Kind, name, "driver_config", keys["driver_opts"]);
        return network;
    }

    private void AddAddress(NetworkAttachmentConfig attachment, Setting key, AddressFamily family)
    {
        if (key.Parse(PortKeys.ParseAddress) is not { } address)
        {
            return;
        }
        if (address.AddressFamily != family)
        {
            key.Error($"{address} is of the other IP version");
            return;
        }
        attachment.Addresses.Add($"{address}");

        // Otherwise a service that is deployed earlier could get it.
        NetworkSpec? network = _stack.Spec.Networks.FirstOrDefault(declared => declared.Annotations.Name == attachment.Target);
        FixedAddresses.SubnetOf(address, network?.Ipam)?.Reserved[$"{FixedAddresses.ReservedPrefix}{address}"] = $"{address}";
    }

    private void Add(NetworkSpec network, Setting origin)
    {
        if (_stack.Declare(Kind, network.Annotations.Name, origin))
        {
            _stack.Spec.Networks.Add(network);
        }
    }

    private string NetworkOf(ServiceDraft service, Setting mode)
    {
        switch (mode.Text)
        {
            case EngineNetworks.Host or EngineNetworks.Bridge:
                return mode.Text;
            case "default":
                return EngineNetworks.Bridge;
            case "none":
                string name = _stack.GeneratedName($"{service.Keys.Key} none");
                mode.Warning($"the tasks get the internal network {name}, on which they can reach only each other");
                Add(
                    new()
                    {
                        Annotations = new() { Name = name, Labels = { _stack.Labels() } },
                        DriverConfig = new() { Name = OverlayNetworks.Driver },
                        Internal = true,
                    },
                    mode);
                return name;
            default:
                mode.Error($"{UserText.Quote(UserText.Short(mode.Text ?? ""))} is not supported: expected host, bridge, none or "
                    + "service:NAME");
                return "";
        }
    }
}
