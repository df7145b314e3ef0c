using System.CommandLine;
using System.Net;
using Docker.Swarmkit.V1;
using Skep.Specs;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Networks;

/// <summary><c>swarmctl network …</c></summary>
internal static class NetworkCommands
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("network ID");
    private static readonly Argument<string[]> NewName = CommandFactory.Words("name");
    private static readonly Option<bool> Quiet = CommonFlags.Quiet("Only display IDs");
    private static readonly FilterFlag Filter = new("driver", "id", "label", "name");
    private static readonly Option<string> Name = CommonFlags.Text("--name", "Network name");
    private static readonly Option<string> Driver = CommonFlags.Text("--driver", "Network driver");
    private static readonly Option<string> IpamDriver = CommonFlags.Text("--ipam-driver", "IPAM driver");
    private static readonly Option<string[]> Subnet = CommonFlags.List(
        "--subnet", "Subnets in CIDR format that represents a network segments");
    private static readonly Option<string[]> Gateway = CommonFlags.List("--gateway", "Gateway IP addresses for network segments");
    private static readonly Option<string[]> IpRange = CommonFlags.List("--ip-range", "IP ranges to allocate from within the subnets");
    private static readonly Option<string[]> Opts = CommonFlags.List("--opts", "Network driver options").Alias("--opt");
    private static readonly Option<string[]> Label = CommonFlags.NewLabel();
    private static readonly Option<bool> Attachable = new("--attachable")
    {
        Description = "Allow standalone containers to attach to the network",
    };
    private static readonly Option<bool> Internal = new("--internal")
    {
        Description = "Restrict external access to the network",
    };
    private static readonly Option<bool> Ipv6 = new("--ipv6") { Description = "Enable IPv6 networking" };

    public static Command All() => CommandFactory.Group(
        "network", "Manage the networks between tasks",
        CommandFactory.Make(
            "create",
            "Create a network",
            CreateAsync,
            NewName,
            Attachable,
            Driver,
            Gateway,
            Internal,
            IpRange,
            IpamDriver,
            Ipv6,
            Label,
            Name,
            Opts,
            Subnet),
        CommandFactory.Make("inspect", "Inspect a network", InspectAsync, Words),
        CommandFactory.Make("ls", "List networks", ListAsync, Filter, Quiet),
        RemoveCommand.Make("Remove a network", Words, "network ID missing", RemoveAsync),
        NetworkWhyCommand.Make());

    private static async Task CreateAsync(Session s, CancellationToken ct)
    {
        string name = (s.Flags.GetValue(NewName) ?? [], s.Flags.GetValue(Name)) switch
        {
            ([], { } flag) => flag,
            ([var argument], null) => argument,
            ([], null) => throw new UserException("--name is required"),
            _ => throw new UserException("expected one name: as the argument, or with --name"),
        };
        var spec = new NetworkSpec
        {
            Annotations = new() { Name = name, Labels = { s.Labels(Label) } },
            Attachable = s.Flags.GetValue(Attachable),
            Internal = s.Flags.GetValue(Internal),
            Ipv6Enabled = s.Flags.GetValue(Ipv6),
        };
        if (s.Has(Driver) || s.Has(Opts))
        {
            // Managers reject options without a driver's name; this is the driver that they use by default.
            Dictionary<string, string> options = s.Labels(Opts, bareKey: "encrypted");
            spec.DriverConfig = new() { Name = s.Flags.GetValue(Driver) ?? OverlayNetworks.Driver, Options = { options } };
        }
        spec.Ipam = Ipam(s);
        s.Output.WriteLine(
            (await s.Control.CreateNetworkAsync(new() { Spec = spec }, cancellationToken: ct)).Network.Id);
    }

    private static IPAMOptions? Ipam(Session s)
    {
        List<string> subnets = s.Values(Subnet);
        List<string> gateways = s.Values(Gateway);
        List<string> ranges = s.Values(IpRange);
        if (subnets.Count == 0)
        {
            return gateways.Count + ranges.Count == 0
                ? (s.Has(IpamDriver) ? new() { Driver = new() { Name = s.Flags.GetValue(IpamDriver) } } : null)
                : throw new UserException("--gateway and --ip-range need --subnet: specify the subnet that contains them");
        }
        var options = new IPAMOptions { Driver = new() { Name = s.Has(IpamDriver) ? s.Flags.GetValue(IpamDriver) : "default" } };
        foreach (string text in subnets)
        {
            if (!IPNetwork.TryParse(text, out IPNetwork subnet))
            {
                throw new UserException($"invalid argument \"{text}\" for --subnet: expected a network such as 10.1.0.0/24");
            }
            options.Configs.Add(new IPAMConfig
            {
                Family = subnet.BaseAddress.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6
                    ? IPAMConfig.Types.AddressFamily.Ipv6
                    : IPAMConfig.Types.AddressFamily.Ipv4,
                Subnet = text,
                Gateway = gateways.FirstOrDefault(g => IPAddress.TryParse(g, out IPAddress? a) && subnet.Contains(a)) ?? "",
                Range = ranges.FirstOrDefault(r => IPNetwork.TryParse(r, out IPNetwork range) && subnet.Contains(range.BaseAddress)) ?? "",
            });
        }
        string? lost = gateways.Except(options.Configs.Select(c => c.Gateway))
            .Concat(ranges.Except(options.Configs.Select(c => c.Range))).FirstOrDefault();
        return lost is null
            ? options
            : throw new UserException($"{lost} is in none of the given subnets, or its subnet already has one");
    }

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        Filters filters = Filter.Read(s);
        List<Network> networks = [.. (await s.Control.ListNetworksAsync(new(), cancellationToken: ct)).Networks
            .Where(n => filters.Match(n.Id, n.Spec?.Annotations) && filters.Is("driver", DriverOf(n)))];
        if (s.Json)
        {
            s.WriteJson(networks);
            return;
        }
        if (s.Flags.GetValue(Quiet))
        {
            networks.ForEach(n => s.Output.WriteLine(n.Id));
            return;
        }
        TabText table = TabText.ForList().Header("ID", "Name", "Driver");
        networks.ForEach(n => table.Line($"{n.Id}\t{n.Spec?.Annotations?.Name}\t{DriverOf(n)}"));
        s.Output.Write(table);
    }

    private static string? DriverOf(Network network) => network.DriverState?.Name ?? network.Spec?.DriverConfig?.Name;

    private static async Task InspectAsync(Session s, CancellationToken ct)
    {
        Network network = await s.NetworkAsync(s.One(Words, "network ID missing"), ct);
        if (s.Json)
        {
            s.WriteJson(network);
            return;
        }
        s.Output.Write(NetworkSummary.Of(network, (await s.Control.ListServicesAsync(new(), cancellationToken: ct)).Services));
    }

    private static async Task<string> RemoveAsync(Session s, string name, CancellationToken ct)
    {
        Network network = await s.NetworkAsync(name, ct);
        await s.Control.RemoveNetworkAsync(new() { NetworkId = network.Id }, cancellationToken: ct);
        return network.Id;
    }
}
